"""Made-up logins of subscriptions. With these, the programs word their errors differently than with keys."""

import base64
import json
import time
from datetime import UTC, datetime
from pathlib import Path


def write_claude_login(home: Path) -> None:
    login = {
        "accessToken": "made-up",
        "refreshToken": "made-up",
        "expiresAt": in_a_day() * 1000,
        "scopes": ["user:inference", "user:profile"],
        "subscriptionType": "pro",
    }
    write(home / ".claude/.credentials.json", {"claudeAiOauth": login})


def write_codex_login(home: Path) -> None:
    account = {"chatgpt_plan_type": "plus", "chatgpt_account_id": "made-up"}
    claims = json.dumps({"exp": in_a_day(), "https://api.openai.com/auth": account})
    token = f"e30.{base64.urlsafe_b64encode(claims.encode()).decode().rstrip('=')}.made-up"
    tokens = {"id_token": token, "access_token": token, "refresh_token": "made-up", "account_id": "made-up"}
    now = datetime.now(UTC).isoformat()
    write(home / ".codex/auth.json", {"auth_mode": "chatgpt", "tokens": tokens, "last_refresh": now})


def in_a_day() -> int:
    return int(time.time()) + 86_400


def write(file: Path, value: object) -> None:
    file.parent.mkdir()
    file.write_text(json.dumps(value))
