-- Lets the server notice within 25 s that the feed has vanished, and end its session. What somebody has set stays.
-- These harm no other client that gets this session from a pooler.
SELECT set_config(name, wanted, false)
FROM (VALUES ('tcp_keepalives_idle', '10'), ('tcp_keepalives_interval', '5'), ('tcp_keepalives_count', '3')) w (name, wanted)
JOIN pg_settings USING (name)
WHERE source = 'default'
