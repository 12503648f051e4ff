import pickle

import pytest
from conftest import run_dgt

import dgt


@pytest.mark.parametrize("curve", ["ed25519", "secp256k1"])
def test_key_files_are_those_of_keygen(tmp_path, curve):
    run_dgt(tmp_path, "keygen", "theirs", "--key-dir", ".", "--key-type", curve)
    key = dgt.Key.load(tmp_path / "theirs.priv")
    key.save(tmp_path / "ours.priv")
    assert key.curve == curve
    for suffix in ("priv", "pub"):
        assert (tmp_path / f"ours.{suffix}").read_bytes() == (tmp_path / f"theirs.{suffix}").read_bytes()
    assert (tmp_path / "ours.priv").stat().st_mode & 0o077 == 0


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_files_saved_on_windows(tmp_path, key, encoding):
    key.save(tmp_path / "a.priv")
    for path in tmp_path.iterdir():
        path.write_bytes(f" {path.read_text().strip().upper()}\r\n".encode(encoding))
    assert dgt.Key.load(tmp_path / "a.priv").public == key.public


def test_no_file_is_replaced(tmp_path, key):
    key.save(tmp_path / "a.priv")
    (tmp_path / "b.pub").write_text("kept")
    for name in ("a.priv", "b.priv"):
        with pytest.raises(FileExistsError):
            dgt.Key.generate().save(tmp_path / name)
    assert dgt.Key.load(tmp_path / "a.priv").public == key.public
    assert sorted(path.name for path in tmp_path.iterdir()) == ["a.priv", "a.pub", "b.pub"]


def test_the_curve_is_never_guessed_and_the_secret_never_shown(tmp_path, key):
    private, public = tmp_path / "a.priv", tmp_path / "a.pub"
    key.save(private)
    secret = private.read_text().strip()

    def refused(path, reason):
        with pytest.raises(ValueError, match=reason) as caught:
            dgt.Key.load(path)
        assert secret[:20] not in repr(caught.value)

    refused(public, "holds a public key")
    for spelling in (secret, f"0x{secret}", f'"{secret}"\n'):
        refused(spelling, "expected the path")
    public.write_text(dgt.Key.generate().public)
    refused(private, "is not the private key of")
    public.unlink()
    refused(private, "pass the key's curve")
    assert dgt.Key.load(private, "ed25519").public == key.public
    for content in (secret[:-1].encode(), secret.encode() + b"\xff", secret.encode() + b" " * 5000 + b"x"):
        private.write_bytes(content)
        refused(private, "expected 64 hex characters")
    assert secret not in repr(key) + repr(vars(key))
    with pytest.raises(TypeError):
        pickle.dumps(key)
