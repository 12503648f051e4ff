"""Recognizes an id that stands for a missing value, or is a template that nothing has filled in.

All writes would share such an id, so only the first would be made. `txfamilies/src/dec/placeholder.rs` explains the
rule, and `tests/vectors/placeholder-ids.json` fixes it for all clients.
"""

import re

_WHOLE = re.compile(r"#na|#n/a|#nv|n/a|n\.a\.|k\.a\.|null|\(null\)|<null>|\\n|none|nil|nan|nat|<na>|undefined|tbd")
_LONG_WORD = re.compile(r"(?<![^\W_])(?:undefined|0{8}(?:-0{4}){3}-0{12})(?![^\W_])")
_SHORT_WORD = re.compile(r"(?<![^\W_])(?:#N/A|#NV|None|NULL|null|NaN|nan|NaT|<NA>|\[object|%[sdv])(?![^\W_])")
_SHELL_VARIABLE = re.compile(r"(?<![^\W_])\$[A-Za-z_]+(?!\w)")
_TEMPLATE = re.compile(r"\$[{(]|\{\{|\{0?\}|\{[A-Za-z_][A-Za-z_. ]*\}|<[A-Za-z_][A-Za-z_. ]*>")
_SPREADSHEET_ERROR = re.compile(r"^#(?![0-9]).*[!?]$|^Err:")
_BASE64_RUN = re.compile(r"[A-Za-z0-9+/_-]+")
_WORD_OR_CODE = re.compile(r"[a-z0-9]*|[A-Z0-9]*|Na[NT]|(?:[A-Z]?[a-z])+(?:ID)?[0-9]*")


def refuse_placeholder_id(text: str) -> None:
    """Only for requests that use an id. One that is already on the ledger can still be read, approved and cancelled."""
    if is_placeholder_id(text):
        raise ValueError(
            f"{text!r} looks like a missing value or an unfilled template, which different requests would share. "
            "Take the key or id from your own records. For a retry, first look up whether this one is in use"
        )


def is_placeholder_id(text: str) -> bool:
    if _WHOLE.fullmatch(text.lower()) or _LONG_WORD.search(text):
        return True
    written = _BASE64_RUN.sub(_digit_if_random, text)
    return any(form.search(written) for form in (_SHORT_WORD, _SHELL_VARIABLE, _TEMPLATE, _SPREADSHEET_ERROR))


def _digit_if_random(run: re.Match[str]) -> str:
    """A random text may have a short word by chance."""
    return run[0] if all(_WORD_OR_CODE.fullmatch(part) for part in re.split("[+/_-]", run[0])) else "1"
