"""A mock of the four model APIs that the programs of the presets call. It plays a reviewer.

The mock takes the check words from the prompt, and has the program read `check-word.txt` with a
real tool call, and search the files. Then it answers.
It objects if the patch adds a line with `# BUG`.
"""

import json
import re
import threading
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

Json = dict[str, Any]

WORD_FILE = "check-word.txt"
CHECK_WORD = re.compile(r"^check-word: (\S+)$", re.MULTILINE)
SEARCHED = "def add"
# A program that renders Markdown or wraps lines would change this text.
WHAT = "It subtracts `b` from *a*, although its __name__ and the title of the change both say that it adds the two."
FINDING = {"blocking": True, "file": "sum.py", "line": 2, "what": WHAT, "when": "add(1, 2)"}
# What `llm` sends to an endpoint in place of a key.
NO_KEY = "Bearer DUMMY_KEY"
INPUT_TOKENS = 100
OUTPUT_TOKENS = 20


@dataclass(frozen=True)
class Refusal:
    """An HTTP error that the mock returns for every request."""

    status: int
    error: Json
    headers: dict[str, str] = field(default_factory=dict)


def anthropic_refusals() -> dict[str, Refusal]:
    limit = {"type": "rate_limit_error", "message": "This request would exceed your account's rate limit."}
    window = {
        "anthropic-ratelimit-unified-status": "rejected",
        "anthropic-ratelimit-unified-representative-claim": "five_hour",
        "anthropic-ratelimit-unified-reset": str(int(time.time()) + 3600),
    }
    credit = (
        "Your credit balance is too low to access the Anthropic API. "
        "Please go to Plans & Billing to upgrade or purchase credits."
    )
    too_long = "prompt is too long: 300000 tokens > 200000 maximum"
    return {
        "quota": Refusal(429, limit, window),
        "rate": Refusal(429, limit),
        "credit": Refusal(400, {"type": "invalid_request_error", "message": credit}),
        "login": Refusal(401, {"type": "authentication_error", "message": "invalid x-api-key"}),
        "model": Refusal(404, {"type": "not_found_error", "message": "model: made-up"}),
        "overload": Refusal(529, {"type": "overloaded_error", "message": "Overloaded"}),
        "too-long": Refusal(400, {"type": "invalid_request_error", "message": too_long}),
    }


def openai_refusals() -> dict[str, Refusal]:
    window = {"type": "usage_limit_reached", "plan_type": "plus", "resets_at": int(time.time()) + 3600}
    credit = "You exceeded your current quota, please check your plan and billing details."
    too_long = "Your input exceeds the context window of this model."
    no_model = "The model `made-up` does not exist or you do not have access to it."
    return {
        "quota": Refusal(429, window),
        "rate": Refusal(429, {"type": "tokens", "code": "rate_limit_exceeded", "message": "Rate limit reached."}),
        "credit": Refusal(429, {"type": "insufficient_quota", "code": "insufficient_quota", "message": credit}),
        "login": Refusal(401, {"code": "invalid_api_key", "message": "Incorrect API key provided."}),
        "model": Refusal(404, {"type": "invalid_request_error", "code": "model_not_found", "message": no_model}),
        "overload": Refusal(503, {"code": "server_is_overloaded", "message": "The server is overloaded."}),
        "too-long": Refusal(400, {"code": "context_length_exceeded", "message": too_long}),
    }


def gemini_refusals() -> dict[str, Refusal]:
    def refusal(code: int, status: str, message: str, *details: Json) -> Refusal:
        return Refusal(code, {"code": code, "status": status, "message": message, "details": details})

    def exceeded(quota: str, limit: int) -> Refusal:
        message = (
            "You exceeded your current quota, please check your plan and billing details.\n"
            f"* Quota exceeded for metric: generate_content_requests, limit: {limit}, model: made-up"
        )
        violation = {"@type": "type.googleapis.com/google.rpc.QuotaFailure", "violations": [{"quotaId": quota}]}
        retry = {"@type": "type.googleapis.com/google.rpc.RetryInfo", "retryDelay": "2s"}
        return refusal(429, "RESOURCE_EXHAUSTED", message, violation, retry)

    too_long = "The input token count (2000000) exceeds the maximum number of tokens allowed (1048576)."
    return {
        "quota": exceeded("GenerateRequestsPerDayPerProjectPerModel", 250),
        "rate": exceeded("GenerateRequestsPerMinutePerProjectPerModel", 25),
        "plan": exceeded("GenerateRequestsPerDayPerProjectPerModel-FreeTier", 0),
        "credit": refusal(429, "RESOURCE_EXHAUSTED", "Your project has exceeded its monthly spending cap."),
        "login": refusal(400, "INVALID_ARGUMENT", "API key not valid. Please pass a valid API key."),
        "model": refusal(404, "NOT_FOUND", "models/made-up is not found for API version v1beta."),
        "overload": refusal(503, "UNAVAILABLE", "The model is overloaded. Please try again later."),
        "too-long": refusal(400, "INVALID_ARGUMENT", too_long),
        "empty-tools": refusal(400, "INVALID_ARGUMENT", "required one_of 'tool_type' must have one initialized field"),
    }


def texts(value: object) -> Iterator[str]:
    """Yields every string in a JSON value."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, list):
        for item in value:
            yield from texts(item)
    elif isinstance(value, dict):
        yield from texts(list(value.values()))


def review(conversation: object, file_text: str) -> Json:
    """Returns the reviewer's answer, given what the tool read from the word file."""
    prompt = "\n".join(texts(conversation))
    words = CHECK_WORD.findall(prompt)
    has_bug = re.search(r"\+.*# BUG", prompt)
    return {
        "words": words + file_text.split()[-1:],
        "summary": "Read the patch and one file.",
        "findings": [FINDING] if has_bug else [],
    }


def anthropic_events(request: Json, files: list[str], more_calls: Sequence[tuple[str, Json]]) -> list[Json]:
    """Returns the next turn of the Messages API: a `Read` of each file, a search, then the answer."""
    results = [
        "\n".join(texts(block["content"]))
        for message in request["messages"]
        for block in message["content"]
        if isinstance(block, dict) and block["type"] == "tool_result"
    ]
    calls: list[tuple[str, Json]] = [("Read", {"file_path": file}) for file in files]
    calls.append(("Grep", {"pattern": SEARCHED, "output_mode": "content"}))
    calls += more_calls
    if len(results) < len(calls):
        name, arguments = calls[len(results)]
    else:
        first_line = re.search(r"^ *1\t(.*)", results[0], re.MULTILINE)
        name, arguments = "StructuredOutput", review(request["messages"], first_line[1] if first_line else "")
    return anthropic_call(request, name, arguments)


def anthropic_call(request: Json, name: str, arguments: Json) -> list[Json]:
    """Returns the events of a message that calls one tool."""
    call = {"type": "tool_use", "id": f"toolu_{len(request['messages'])}", "name": name, "input": {}}
    delta = {"type": "input_json_delta", "partial_json": json.dumps(arguments)}
    return anthropic_message(request, call, delta, "tool_use")


def anthropic_message(request: Json, block: Json, delta: Json, stop_reason: str) -> list[Json]:
    """Returns the events of a message with one block."""
    usage = {"input_tokens": INPUT_TOKENS, "output_tokens": 0}
    number = len(request["messages"])
    message = {"id": f"msg_{number}", "type": "message", "role": "assistant", "model": request["model"]}
    return [
        {"type": "message_start", "message": {**message, "content": [], "usage": usage}},
        {"type": "content_block_start", "index": 0, "content_block": block},
        {"type": "content_block_delta", "index": 0, "delta": delta},
        {"type": "content_block_stop", "index": 0},
        {"type": "message_delta", "delta": {"stop_reason": stop_reason}, "usage": {"output_tokens": OUTPUT_TOKENS}},
        {"type": "message_stop"},
    ]


def openai_events(request: Json, files: list[str], more_calls: Sequence[tuple[str, Json]]) -> list[Json]:
    """Returns the next turn of the Responses API: a `cat` of each file, a search, then the answer."""
    results = [
        "\n".join(texts(item["output"])) for item in request["input"] if item["type"] == "custom_tool_call_output"
    ]
    turn = len(results)
    commands = [*(f"cat {file}" for file in files), f"rg --line-number '{SEARCHED}' ."]
    scripts = [f"text('read: ' + (await tools.exec_command({json.dumps({'cmd': it})})).output)" for it in commands]
    # A tool that takes a text in place of an object has it under `input`.
    scripts += [f"text(await tools.{name}({json.dumps(it.get('input', it))}))" for name, it in more_calls]
    if turn < len(scripts):
        call = {"type": "custom_tool_call", "call_id": f"call_{turn}", "name": "exec", "input": scripts[turn]}
        # Models comment between their tool calls. Such a message is not the answer.
        items = [openai_message("I will read a file.", "commentary"), call]
    else:
        first_line = re.search(r"^read: (.*)", results[0], re.MULTILINE)
        answer = review(request["input"], first_line[1] if first_line else "")
        items = [openai_message(json.dumps(answer), "final_answer")]
    return openai_response(turn, items)


def openai_response(turn: int, items: Sequence[Json]) -> list[Json]:
    """Returns the events of a response with these items."""
    usage = {"input_tokens": INPUT_TOKENS, "output_tokens": OUTPUT_TOKENS, "total_tokens": INPUT_TOKENS + OUTPUT_TOKENS}
    return [
        {"type": "response.created", "response": {"id": f"resp_{turn}"}},
        *({"type": "response.output_item.done", "item": item} for item in items),
        {"type": "response.completed", "response": {"id": f"resp_{turn}", "usage": usage}},
    ]


def openai_message(text: str, phase: str) -> Json:
    return {"type": "message", "role": "assistant", "phase": phase, "content": [{"type": "output_text", "text": text}]}


def plain_response(request: Json) -> Json:
    """Returns a whole response of the Responses API, for a program without tools."""
    usage = {"input_tokens": INPUT_TOKENS, "output_tokens": OUTPUT_TOKENS, "total_tokens": INPUT_TOKENS + OUTPUT_TOKENS}
    message = openai_message(json.dumps(review(request["input"], "")), "final_answer")
    return {"id": "resp_0", "object": "response", "status": "completed", "output": [message], "usage": usage}


def tool_names(request: Json) -> set[str]:
    """Returns the tools that a request of the Chat Completions API or of the Gemini API offers."""
    if "contents" in request:
        return {function["name"] for tool in request.get("tools", []) for function in tool["functionDeclarations"]}
    return {tool["function"]["name"] for tool in request.get("tools", [])}


def chat_calls(request: Json, files: Sequence[str]) -> list[tuple[str, Json]]:
    """Returns a read of each file and a search, with the tools of the program that asks."""
    tools = tool_names(request)
    directory = re.search(r"[Ww]orking directory: (/\S+)", "\n".join(texts(request["messages"])))
    paths = [str(Path(directory[1] if directory else "", file)) for file in files]
    if "read" in tools:  # opencode without the preset
        return [*(("read", {"filePath": path}) for path in paths), ("grep", {"pattern": SEARCHED})]
    if "view" in tools:  # Copilot CLI
        search = {"pattern": SEARCHED, "output_mode": "content", "-n": True}
        return [*(("view", {"path": path}) for path in paths), ("grep", search)]
    if "grep" in tools:  # opencode
        reads = [{"pattern": ".", "path": str(Path(path).parent), "include": Path(path).name} for path in paths]
        return [("grep", arguments) for arguments in [*reads, {"pattern": SEARCHED}]]
    return []


def chat_message(request: Json, files: Sequence[str], more_calls: Sequence[tuple[str, Json]]) -> Json:
    """Returns the next turn of the Chat Completions API: each tool call, then the answer."""
    results = ["\n".join(texts(message["content"])) for message in request["messages"] if message["role"] == "tool"]
    calls = [*chat_calls(request, files), *more_calls]
    if len(results) >= len(calls):
        first_line = re.search(r"check-word: (\w+)$", results[0], re.MULTILINE) if results else None
        answer = review(request["messages"], first_line[1] if first_line else "")
        return {"role": "assistant", "reasoning_content": "I have read enough.", "content": json.dumps(answer)}
    name, arguments = calls[len(results)]
    function = {"name": name, "arguments": json.dumps(arguments)}
    call = {"index": 0, "id": f"call_{len(results)}", "type": "function", "function": function}
    return {"role": "assistant", "content": "I will use a tool.", "tool_calls": [call]}


def chat_body(request: Json, message: Json) -> tuple[str, str]:
    """Returns a response of the Chat Completions API, and its content type."""
    usage = {
        "prompt_tokens": INPUT_TOKENS,
        "completion_tokens": OUTPUT_TOKENS,
        "total_tokens": INPUT_TOKENS + OUTPUT_TOKENS,
    }
    head = {"id": f"chat_{len(request['messages'])}", "created": 0, "model": request["model"]}
    end = {"index": 0, "finish_reason": "tool_calls" if "tool_calls" in message else "stop"}
    if not request.get("stream"):
        whole = {**head, "object": "chat.completion", "choices": [{**end, "message": message}], "usage": usage}
        return json.dumps(whole), "application/json"
    parts: list[Json] = [
        {"choices": [{"index": 0, "delta": message, "finish_reason": None}]},
        {"choices": [{**end, "delta": {}}], "usage": usage},
    ]
    chunks = [json.dumps({**head, "object": "chat.completion.chunk", **part}) for part in parts]
    return "".join(f"data: {chunk}\n\n" for chunk in [*chunks, "[DONE]"]), "text/event-stream"


def gemini_chunks(request: Json, calls: Sequence[tuple[str, Json]], input_tokens: int) -> list[Json]:
    """Returns the next turn of the Gemini API: each tool call, then a thought and the answer in two parts."""
    turn = sum("functionResponse" in part for content in request["contents"] for part in content["parts"])
    parts: list[Json]
    if turn < len(calls):
        parts = [{"functionCall": {"name": calls[turn][0], "args": calls[turn][1]}}]
    else:
        answer = json.dumps(review(request["contents"], ""))
        parts = [{"text": "I have read enough.", "thought": True}, {"text": answer[:20]}, {"text": answer[20:]}]
    candidates: list[Json] = [{"content": {"role": "model", "parts": [part]}} for part in parts]
    candidates[-1]["finishReason"] = "STOP"
    usage = {"promptTokenCount": input_tokens, "candidatesTokenCount": OUTPUT_TOKENS}
    return [{"candidates": [candidate], "usageMetadata": usage} for candidate in candidates]


class MockApi(ThreadingHTTPServer):
    """Serves all APIs on a free port of loopback, until `shutdown`.

    `refusal` names the error to return. `also_read` lists more files that the reviewer asks for.
    """

    def __init__(self, refusal: str | None = None, also_read: Sequence[str] = ()) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.refusal = refusal
        self.files = [WORD_FILE, *also_read]
        # Further tool calls, whether or not the program offers those tools.
        self.more_calls: list[tuple[str, Json]] = []
        self.requests: list[bytes] = []
        self.credentials: set[str | None] = set()
        # Only for the Gemini API. `refusal` applies to the models whose names contain `refused_model`.
        self.refused_model = ""
        self.input_tokens = INPUT_TOKENS
        self.header_names: set[str] = set()
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def events(self, request: Json, *, is_anthropic: bool) -> list[Json]:
        """Returns the next turn of the Messages API or of the Responses API."""
        return (anthropic_events if is_anthropic else openai_events)(request, self.files, self.more_calls)

    def received(self, text: str) -> bool:
        """Returns whether any request to the model contained `text`."""
        return any(text.encode() in request for request in self.requests)

    def received_beside_prompt(self, text: str) -> bool:
        """Returns whether a request contained `text` outside of the prompt that git-quorum wrote."""
        parts = texts([json.loads(request) for request in self.requests])
        return any(text in part and not CHECK_WORD.search(part) for part in parts)

    def first_prompt(self) -> str:
        """Returns all texts of the first request."""
        return "\n".join(texts(json.loads(self.requests[0])))


class Handler(BaseHTTPRequestHandler):
    server: MockApi
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        # Codex tries a WebSocket first. Status 426 sends it to plain HTTP at once.
        self.reply(426 if "upgrade" in self.headers else 404, "", {})

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        path = self.path.partition("?")[0]
        if path.endswith("/oauth/token"):
            self.refuse(Refusal(401, {"code": "refresh_token_expired"}))
            return
        if gemini := re.search(r"/models/(.*):\w+$", path):
            self.answer_as_gemini({"model": gemini[1], **json.loads(body)})
            return
        if not path.endswith(("/messages", "/responses", "/chat/completions")):
            self.reply(404, "", {})
            return
        is_anthropic = path.endswith("/messages")
        self.server.requests.append(body)
        self.server.credentials.add(self.headers["authorization"] or self.headers["x-api-key"])
        if self.server.refusal:
            self.refuse((anthropic_refusals() if is_anthropic else openai_refusals())[self.server.refusal])
            return
        request = json.loads(body)
        if path.endswith("/chat/completions"):
            text, kind = chat_body(request, chat_message(request, self.server.files, self.server.more_calls))
            self.reply(200, text, {"content-type": kind})
            return
        if not request.get("stream") and not is_anthropic:
            self.reply(200, json.dumps(plain_response(request)), {"content-type": "application/json"})
            return
        turn = self.server.events(request, is_anthropic=is_anthropic)
        stream = "".join(f"event: {event['type']}\ndata: {json.dumps(event)}\n\n" for event in turn)
        self.reply(200, stream, {"content-type": "text/event-stream"})

    def answer_as_gemini(self, request: Json) -> None:
        self.server.requests.append(json.dumps(request).encode())
        self.server.credentials.add(self.headers["x-goog-api-key"])
        self.server.header_names.update(name.lower() for name in self.headers)
        if request.get("tools") and not tool_names(request):
            self.refuse(gemini_refusals()["empty-tools"])
            return
        if self.server.refusal and self.server.refused_model in request["model"]:
            self.refuse(gemini_refusals()[self.server.refusal])
            return
        chunks = gemini_chunks(request, self.server.more_calls, self.server.input_tokens)
        stream = "".join(f"data: {json.dumps(chunk)}\n\n" for chunk in chunks)
        self.reply(200, stream, {"content-type": "text/event-stream"})

    def refuse(self, refusal: Refusal) -> None:
        body = json.dumps({"type": "error", "error": refusal.error})
        self.reply(refusal.status, body, {"content-type": "application/json", **refusal.headers})

    def reply(self, status: int, body: str, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in {**headers, "content-length": str(len(body.encode()))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing."""
