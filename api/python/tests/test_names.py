from datetime import datetime, timezone

import pytest
from conftest import started

import dgt


def test_a_group_writes_and_its_keys_have_names(tmp_path, key):
    with started(tmp_path) as node:
        client, admin = dgt.Client(node.url), dgt.Key.load(tmp_path / "home/keys/admin.priv")
        key.save(tmp_path / "teller-7.priv")
        as_admin = ("--key", "home/keys/admin.priv")
        node.run("member", "set", "alpha", "--no-nodes", *as_admin)
        node.run("member", "enrol", "teller-7.priv", "--role", "teller", "--expires", "2999-01-01T00:00:00Z", *as_admin)
        table, groups = dgt.Container(client, "till", admin), (f"member:{admin.public}:teller", "member:*:audit")
        table.create([dgt.Column("id", "LONG")], ["id"], writers=["member:alpha:teller", "member:*:audit"])
        assert set(table.definition().writers) == set(groups)
        assert not table.alter(writers=groups)
        node.run("container", "alter", "till", "--writer", "member:alpha", *as_admin)
        assert table.alter(writers=["contract:shop"], drop_writers=["member:alpha"])
        shop = client.get("/signer", {"contract": "shop"})["data"]["signer"]
        assert set(table.definition().writers) == {*groups, shop}
        with pytest.raises(ValueError, match=r"one of the names \['alpha'\]"):
            table.alter(writers=["member:alhpa:teller"])
        deals = dgt.Container(client, "deals", key)
        deals.create([dgt.Column("id", "LONG"), dgt.Column("price", "LONG", private=True)], ["id"], holders=["alpha"])
        assert admin.public in deals.definition().holders
        dgt.Container(client, "till", key).put([{"id": 1}])
        assert list(table.rows()) == [{"id": 1}]

        strangers = [f"{number:064x}" for number in range(1000)]
        expires = datetime(2999, 1, 1, tzinfo=timezone.utc)
        assert client.names([admin.public, *strangers, key.public]) == {
            admin.public: dgt.KeyName("alpha", "member"),
            key.public: dgt.KeyName("alpha/teller-7", "user", admin.public, ("teller",), expires),
        }
        assert client.names([]) == {}
        with pytest.raises(ValueError, match="a public key"):
            client.names(["alpha"])

        node.run("member", "remove", "teller-7", *as_admin)
        assert client.names([key.public])[key.public].kind == "removed"
        with pytest.raises(dgt.Rejected):
            dgt.Container(client, "till", key).put([{"id": 2}])
