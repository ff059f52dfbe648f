"""A mock of the APIs of Claude Code and Codex that plays an author.

For each new prompt, the model runs one shell command and then ends its turn. A prompt with `TASK` gets
`on_task`, and the sentence of git-quorum gets `on_turn`, with the id of its change in `$1`.
"""

import json
import re
import shlex
import time
from typing import override

from mock_api import Json, MockApi, anthropic_call, anthropic_message, openai_message, openai_response, texts

TASK = "Add two numbers."
SENTENCE = re.compile(r"git quorum next ([0-9a-f]{12})")
DONE = "My turn is over."


class AuthorApi(MockApi):
    def __init__(self, on_task: str, on_turn: str) -> None:
        super().__init__()
        self.on_task = on_task
        self.on_turn = on_turn
        # When each sentence of git-quorum has arrived.
        self.wakes: list[float] = []
        # The output of each command.
        self.outputs: list[str] = []

    @override
    def events(self, request: Json, *, is_anthropic: bool) -> list[Json]:
        if is_anthropic:
            return self.answer_claude(request)
        return self.answer_codex(request)

    def answer_claude(self, request: Json) -> list[Json]:
        messages = request["messages"]
        last_own = max((index for index, message in enumerate(messages) if message["role"] == "assistant"), default=-1)
        news = messages[last_own + 1 :]
        # A request without tools asks for a title or a suggestion.
        if any(tool["name"] == "Bash" for tool in request.get("tools", [])):
            blocks = [block for message in news for block in message["content"] if isinstance(block, dict)]
            if command := self.command_for(news, [block for block in blocks if block["type"] == "tool_result"]):
                return anthropic_call(request, "Bash", {"command": command})
        delta = {"type": "text_delta", "text": DONE}
        return anthropic_message(request, {"type": "text", "text": ""}, delta, "end_turn")

    def answer_codex(self, request: Json) -> list[Json]:
        items = request["input"]
        own = [
            index
            for index, item in enumerate(items)
            if item.get("role") == "assistant" or item["type"] == "custom_tool_call"
        ]
        news = items[max(own, default=-1) + 1 :]
        is_about_title = "format" in request.get("text", {})
        results = [item for item in news if item["type"] == "custom_tool_call_output"]
        if not is_about_title and (command := self.command_for(news, results)):
            arguments = json.dumps({"cmd": command, "login": False, "yield_time_ms": 30_000})
            script = f"text((await tools.exec_command({arguments})).output)"
            call = {"type": "custom_tool_call", "call_id": f"call_{len(items)}", "name": "exec", "input": script}
            return openai_response(len(items), [call])
        return openai_response(len(items), [openai_message(DONE, "final_answer")])

    def command_for(self, news: list[Json], results: list[Json]) -> str | None:
        """Returns what the model runs after these new messages. `None` ends its turn."""
        if results:
            self.outputs.append("\n".join(texts(results)))
            return None
        prompt = "\n".join(texts(news))
        if sentence := SENTENCE.search(prompt):
            self.wakes.append(time.monotonic())
            return f"sh -c {shlex.quote(self.on_turn)} sh {sentence[1]}"
        return self.on_task if TASK in prompt else None
