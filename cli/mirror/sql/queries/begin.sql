-- The settings of each transaction. They are local, because a pooler may give the session to another client afterwards.

-- With a timeout, storing a large block could fail on every retry.
SET LOCAL statement_timeout = 0;
-- A feed that has vanished must not keep its locks. The second limit also works behind a proxy or a pooler.
SELECT set_config(name, wanted, true)
FROM (VALUES ('tcp_user_timeout', '25s'), ('idle_in_transaction_session_timeout', '45s')) w (name, wanted)
WHERE current_setting(name) = '0'
