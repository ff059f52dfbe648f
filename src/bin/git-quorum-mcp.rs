//! The MCP server of git-quorum. Its code is in `crates/mcp`.

fn main() -> std::process::ExitCode {
    git_quorum_mcp::main(std::env::args_os())
}
