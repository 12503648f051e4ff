"""Runs the code of docs/build/key-services.md. It needs moto and Node.js, so pytest runs this file only by its name."""

import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from conftest import Node, intkey
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils
from moto.kms.responses import KmsResponse
from moto.kms.utils import ECDSAPrivateKey
from moto.server import ThreadedMotoServer

import dgt

ROOT = Path(__file__).parents[3]
# The mock leaves its sockets to the garbage collector.
pytestmark = pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")


def block(name: str, node: Node) -> str:
    [code] = re.findall(rf"```\w+ name={name}\n(.*?)```", (ROOT / "docs/build/key-services.md").read_text(), re.DOTALL)
    return code.replace("http://127.0.0.1:8108", node.url)


def teach_digests(monkeypatch: pytest.MonkeyPatch) -> None:
    """The mock ignores `MessageType`, and hashes every message. AWS signs a `DIGEST` as it is."""
    respond = KmsResponse.sign

    def respond_to_digest(response: Any) -> Any:
        assert response._get_param("MessageType") == "DIGEST"
        return respond(response)

    def sign_digest(key: Any, digest: bytes, _algorithm: str) -> Any:
        return key.private_key.sign(digest, ec.ECDSA(utils.Prehashed(hashes.SHA256())))

    monkeypatch.setattr(KmsResponse, "sign", respond_to_digest)
    monkeypatch.setattr(ECDSAPrivateKey, "sign", sign_digest)


@pytest.fixture
def mock_of_aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[None]:
    teach_digests(monkeypatch)
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    server = ThreadedMotoServer("127.0.0.1", port=0, verbose=False)
    server.start()
    variables = {
        "AWS_ENDPOINT_URL": f"http://127.0.0.1:{server.get_host_and_port()[1]}",
        "AWS_ACCESS_KEY_ID": "test",
        "AWS_SECRET_ACCESS_KEY": "test",
        "AWS_DEFAULT_REGION": "eu-central-1",
        "AWS_EC2_METADATA_DISABLED": "true",
        "HOME": str(tmp_path),
        "no_proxy": "*",
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    yield
    server.stop()


@pytest.mark.usefixtures("mock_of_aws")
def test_the_adapter_for_aws(node: Node, client: dgt.Client, key: dgt.Key, name: str) -> None:
    page: dict[str, Any] = {"payee": dgt.account_of(key.public), "network": client.network_id()}
    exec(block("create", node) + block("adapter", node), page)
    external = page["key"]
    node.fund(dgt.account_of(external.public), 30)
    for _ in range(2):
        exec(block("pay", node), page)
    assert dgt.Wallet(client, key).balance() == 12

    # This batch's header is longer than the 4,096 bytes that KMS accepts as a message.
    transactions = [intkey(external, "set", f"{name}{number}", 1) for number in range(32)]
    client.submit(dgt.Batch.sign(external, transactions, final=True))


def test_the_javascript_example(node: Node, client: dgt.Client, key: dgt.Key, tmp_path: Path) -> None:
    pem = tmp_path / "payments.pem"
    subprocess.run(["openssl", "ecparam", "-genkey", "-name", "secp256k1", "-out", pem], check=True)
    node.fund(dgt.account_of(dgt.Key.load(pem).public), 30)
    program = block("javascript", node).replace("dgt-client", (ROOT / "api/javascript/src/index.js").as_uri())
    given = f"const payee = '{dgt.account_of(key.public)}', network = '{client.network_id()}';"
    (tmp_path / "pay.mjs").write_text(f"{given}\n{program}")
    for _ in range(2):
        subprocess.run(["node", "pay.mjs"], cwd=tmp_path, check=True, timeout=60)
    assert dgt.Wallet(client, key).balance() == 12
