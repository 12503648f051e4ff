# What a reader of the manual has or does without a command in it. Each script begins with this, in bash.
set -o pipefail
ip link set lo up
export PYTHONPATH=$SOURCES/api/python/src PYTHONDONTWRITEBYTECODE=1

# soon COMMAND...: repeats it until it succeeds, for up to a minute.
soon() {
  local deadline=$((SECONDS + 60))
  until "$@" >/dev/null; do
    ((SECONDS < deadline)) || return 1
    sleep 0.05
  done
}

# serve PORT ARGUMENT...: `dgt start` in another terminal, with its REST interface on PORT.
serve() {
  dgt start "${@:2}" >"$HOME/$1.log" 2>&1 &
  served=$!
  soon is_ready_or_ended "$1" && kill -0 "$served" 2>/dev/null || { cat "$HOME/$1.log" >&2; return 1; }
}

is_ready_or_ended() {
  ! kill -0 "$served" 2>/dev/null || curl -sf "http://127.0.0.1:$1/readyz"
}

# Ctrl-C in the terminal of the last `serve`.
stop() {
  kill "$served" && wait "$served"
}

# gateway PORT FOLDER: `dgt gateway start` in another terminal.
gateway() {
  dgt gateway start "$2" >"$HOME/$1.log" 2>&1 &
  soon curl -s "http://127.0.0.1:$1/" || { cat "$HOME/$1.log" >&2; return 1; }
}

# field ROUTE PATH: a field of an answer, such as `field network '["data"]["network_id"]'`.
field() {
  curl -sf "http://127.0.0.1:8108/$1" | python -c "import json, sys; print(json.load(sys.stdin)$2)"
}

# A server in which the reader may create databases. PostgreSQL refuses root, so it runs as if it were another user.
postgres() {
  local programs as=(unshare --user --map-user=1 --map-group=1)
  programs=$(pg_config --bindir)
  export PGHOST=127.0.0.1 PGUSER=reader
  "${as[@]}" "$programs/initdb" --no-sync --auth=trust --encoding=UTF8 --locale=C.UTF-8 -U reader database &&
    "${as[@]}" "$programs/pg_ctl" -D database -l database.log start \
      -o '-c fsync=off -c unix_socket_directories= -c dynamic_shared_memory_type=mmap'
}
