# Moves orders from Redis to PostgreSQL, and caches the list of all orders.
# An order stays in the queue until it is stored, so a worker may stop any time.

export PGPASSWORD="$(cat /run/secrets/db_password)" PGCONNECT_TIMEOUT=5

# Runs a Redis command, and prints the string that it returns, if any.
redis() {
  printf '%s\r\nQUIT\r\n' "$*" | nc -w 5 redis 6379 | sed -n '/^[a-z]/s/\r//p'
}

store() {
  psql -qAt -v ON_ERROR_STOP=1 -v item="$1" <<'SQL'
INSERT INTO orders VALUES (:'item') ON CONFLICT DO NOTHING;
SELECT string_agg(item, ',' ORDER BY item) FROM orders;
SQL
}

while sleep 1; do
  item="$(redis LINDEX queue 0)"
  if [ -n "$item" ] && orders="$(store "$item")"; then
    redis SET orders "$orders"
    redis LREM queue 0 "$item"
    echo "stored $item"
  fi
done
