# The same as pay.py, with the release's command.
keys=("$@")
for ((number = 0; ; number++)); do
  [ ! -e stop ] || break
  key=${keys[number % $#]}.priv
  if ! printed=$(dgt dec send shop.pub 1 --tid "invoice-$number" --key "$key" --url "$PROXY" --wait 120 2>&1); then
    echo "$printed"
    exit 1
  fi
  echo "$number"
  sleep 0.1
done
