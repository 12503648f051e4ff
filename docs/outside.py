"""A preprocessor for mdBook that keeps links working when they leave docs/.

A page from outside that SUMMARY.md lists gets a place in the book, below `repository/`. A link to any other file out
there becomes its text and the file's path.
"""

import json
import re
import sys
from posixpath import dirname, join, normpath, relpath

# Code blocks match first, so that they stay as they are.
LINK = re.compile(r"```.*?```|\[([^\[\]]*)\]\(([^\s:#)]+)(#[^\s)]*)?\)", re.DOTALL)


def chapters(items):
    for item in items:
        if isinstance(item, dict) and "Chapter" in item:
            yield item["Chapter"]
            yield from chapters(item["Chapter"]["sub_items"])


def place(path):
    """Where a file, named from the repository's root, is in the book."""
    return relpath(path, "docs") if path.startswith("docs/") else join("repository", path)


def relink(page, text, pages):
    def replace(link):
        if link[2] is None:
            return link[0]
        target = normpath(join(dirname(page), link[2]))
        if target in pages or target.startswith("docs/"):
            return f"[{link[1]}]({relpath(place(target), dirname(place(page)) or '.')}{link[3] or ''})"
        return link[1] if link[1].strip("`") == target else f"{link[1]} (`{target}`)"

    return LINK.sub(replace, text)


# With arguments, mdBook only asks whether a renderer is supported.
if len(sys.argv) == 1:
    _, book = json.load(sys.stdin)
    pages = {normpath(join("docs", chapter["path"])): chapter for chapter in chapters(book["items"])}
    for page, chapter in pages.items():
        chapter["content"] = relink(page, chapter["content"], pages)
        chapter["path"] = place(page)
    json.dump(book, sys.stdout)
