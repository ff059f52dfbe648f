"""Prints the directories from which this Python imports, one on each line."""

import sys

# The working directory may have files with the names of the following modules.
sys.path = [directory for directory in sys.path if directory]

import json
import pathlib
import urllib.parse

print(*sys.path, sep="\n")
# Some editable installs use an import hook instead of the path. PEP 610 records their source.
for directory in sys.path:
    for record in pathlib.Path(directory).glob("*.dist-info/direct_url.json"):
        origin = json.loads(record.read_bytes())
        if origin.get("dir_info", {}).get("editable"):
            print(urllib.parse.unquote(urllib.parse.urlparse(origin["url"]).path))
