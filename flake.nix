{
  description = "Several members sign off each change of a Git branch";

  inputs.nixpkgs.url = "github:NixOS/nixpkgs/nixos-unstable";

  outputs =
    { self, nixpkgs }:
    let
      inherit (nixpkgs) lib;
      manifest = lib.importTOML ./Cargo.toml;
      package =
        pkgs:
        pkgs.rustPlatform.buildRustPackage {
          pname = manifest.package.name;
          inherit (manifest.workspace.package) version;
          src = self;
          cargoLock.lockFile = ./Cargo.lock;
          cargoBuildFlags = [ "--package=git-quorum" ];
          # The tests take ten minutes, and need programs and rights that a Nix build lacks.
          doCheck = false;
          # The Makefile adds man pages and completions. It cannot install the program onto itself.
          postInstall = ''
            mv "$out/bin/git-quorum" built
            make install CARGO=: BINARY="$PWD/built" PREFIX="$out"
          '';
          meta = {
            inherit (manifest.package) description;
            license = lib.licenses.asl20;
            mainProgram = "git-quorum";
          };
        };
    in
    {
      packages = lib.genAttrs [ "x86_64-linux" "aarch64-linux" ] (system: {
        default = package nixpkgs.legacyPackages.${system};
      });
    };
}
