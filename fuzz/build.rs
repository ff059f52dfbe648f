//! Lets some targets leave out the tracing of comparisons: see `fuzz_targets/untraced.rs`.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    // Cargo cannot pass an argument to single examples. The other targets define nothing twice.
    println!("cargo:rustc-link-arg-examples=-Wl,--allow-multiple-definition");
}
