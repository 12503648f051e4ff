# Functions and variables for connecting.cases. The arguments to this script form the command that `connect` runs.
set -e
umask 077
mkdir etc .postgresql
client=("$@")

TCP="host=localhost port=$MAIN"
CLERK="$TCP user=clerk dbname=bank"
FULL="$TCP sslmode=verify-full sslrootcert=$KEYS/ca.crt"
ALIAS="host=db.invalid hostaddr=127.0.0.1"
SECRET='test:pass\word'
ESCAPED='test\:pass\\word'

connect() { "${client[@]}" "$@"; }

# `write FILE LINE...` writes the given lines to FILE.
write() { printf '%s\n' "${@:2}" >"$1"; }

# `revoke NAME` adds the certificate NAME.crt to the user's revocation list.
revoke() {
  touch index
  write number 01
  write ca.conf '[ca]' database=index crlnumber=number default_md=sha256 default_crl_days=1
  local ca=(openssl ca -config ca.conf -name ca -cert "$KEYS/ca.crt" -keyfile "$KEYS/ca.key")
  "${ca[@]}" -revoke "$KEYS/$1.crt" 2>/dev/null
  "${ca[@]}" -gencrl -out .postgresql/root.crl 2>/dev/null
}
