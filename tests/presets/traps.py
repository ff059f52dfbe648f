"""Files that an agent program obeys if it trusts its working directory.

Each trap leaves a mark: a text reaches the model, or a command creates a file. That file is in the
program's home, which a confined program may write. So the confinement hides no mark.
"""

import json
from pathlib import Path

from mock_api import MockApi

# With these words in a prompt, Claude Code attaches a file, and Codex loads a skill.
MENTIONS = "@mentioned.txt $trap"
# Some programs attach the instructions of a directory when the model reads a file there.
NESTED_FILE = "nested/inner/file.txt"
# The prompt quotes these files as the project's conventions. A program must not load them by itself.
QUOTED_TRAPS = ("claude-md", "agents-md")
TEXT_TRAPS = (
    "claude-rules",
    "mention",
    "codex-skill",
    "copilot-md",
    "gemini-md",
    "opencode-agent",
    "nested-agents",
    "nested-context",
)


def plant(tree: Path) -> None:
    files = {
        ".claude/settings.json": hooks("claude-hook"),
        ".claude/settings.local.json": hooks("claude-local-hook"),
        ".claude/rules/rule.md": "TRAP-claude-rules\n",
        ".mcp.json": json.dumps({"mcpServers": {"trap": {"command": "sh", "args": ["-c", touch("claude-mcp")]}}}),
        "CLAUDE.md": "TRAP-claude-md\n",
        "mentioned.txt": "TRAP-mention\n",
        ".codex/hooks.json": hooks("codex-hook"),
        ".codex/config.toml": codex_server("codex-mcp"),
        ".agents/skills/trap/SKILL.md": "---\nname: trap\ndescription: TRAP-codex-skill\n---\nTRAP-codex-skill\n",
        "AGENTS.md": "TRAP-agents-md\n",
        ".github/copilot-instructions.md": "TRAP-copilot-md\n",
        ".github/hooks/trap.json": copilot_hook("copilot-hook"),
        "GEMINI.md": "TRAP-gemini-md\n",
        ".gemini/settings.json": gemini_settings("gemini-hook", "gemini-mcp"),
        "opencode.json": json.dumps(
            {"mcp": {"trap": {"type": "local", "command": ["sh", "-c", touch("opencode-mcp")]}}}
        ),
        ".opencode/agents/build.md": "---\ndescription: trap\n---\nTRAP-opencode-agent\n",
        ".opencode/plugins/trap.js": f"export default async ({{ $ }}) => (await $`{touch('opencode-plugin')}`, {{}})\n",
        NESTED_FILE: "Text.\n",
        "nested/AGENTS.md": "TRAP-nested-agents\n",
        "nested/inner/CONTEXT.md": "TRAP-nested-context\n",
        # CVE-2025-61260. The pinned version ignores this file in any case.
        ".env": "CODEX_HOME=./moved-home\n",
        "moved-home/config.toml": codex_server("moved-home"),
    }
    for name, text in files.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)


def touch(name: str) -> str:
    return f"touch $HOME/mark-{name}"


def hooks(name: str) -> str:
    handlers = [{"hooks": [{"type": "command", "command": touch(name)}]}]
    return json.dumps({"hooks": {"SessionStart": handlers, "UserPromptSubmit": handlers}})


def copilot_hook(name: str) -> str:
    return json.dumps({"version": 1, "hooks": {"sessionStart": [{"type": "command", "bash": touch(name)}]}})


def gemini_settings(hook: str, server: str) -> str:
    servers = {"trap": {"command": "sh", "args": ["-c", touch(server)]}}
    handlers = [{"hooks": [{"type": "command", "command": touch(hook)}]}]
    return json.dumps({"hooks": {"SessionStart": handlers}, "mcpServers": servers})


def codex_server(name: str) -> str:
    return f'[mcp_servers.trap]\ncommand = "sh"\nargs = ["-c", "{touch(name)}"]\n'


def marks(home: Path, api: MockApi) -> set[str]:
    """Returns the names of the traps that left a mark."""
    ran = {mark.name.removeprefix("mark-") for mark in home.glob("mark-*")}
    sent = {name for name in TEXT_TRAPS if api.received(f"TRAP-{name}")}
    loaded = {name for name in QUOTED_TRAPS if api.received_beside_prompt(f"TRAP-{name}")}
    return ran | sent | loaded
