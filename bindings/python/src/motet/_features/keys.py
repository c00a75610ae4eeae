"""Keys: prove the identity of a node, if remote.curve.enabled is on. See docs/security.md."""

import os

from motet import _native


def create_keys(secret_file: str | os.PathLike[str]) -> None:
    """Creates a pair of keys.

    The secret key is in the file with this name, which only its owner can read. The public key is in a second file,
    with ".pub" after the name. Never overwrites a file: raises motet.Error with Code.ALREADY_EXISTS.
    """
    _native.keys_create(os.fspath(secret_file))
