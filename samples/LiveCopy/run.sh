#!/bin/sh
# Copies two PostgreSQL tables, keeps the revenue of each city, and shows both after each transaction.
# The silos need ConnectionStrings:shop, and psql must reach the same database through PGHOST, PGUSER and PGDATABASE.
set -eu

psql -q -v ON_ERROR_STOP=1 <<'SQL'
CREATE TABLE sample_customers (id int PRIMARY KEY, name text, city text);
CREATE TABLE sample_orders (id int PRIMARY KEY, customer_id int, amount numeric(9, 2));
INSERT INTO sample_customers VALUES (1, 'Ada', 'Oslo'), (2, 'Bob', 'Rome');
INSERT INTO sample_orders VALUES (1, 1, 30), (2, 1, 25), (3, 2, 20);
SQL

# Dropping a stream also drops its replication slot.
clean_up() {
  for name in 'STREAM IF EXISTS sample_revenue' 'STREAM IF EXISTS sample_copies' 'TABLE IF EXISTS sample_cities' \
    'TABLE IF EXISTS sample_orders' 'TABLE IF EXISTS sample_customers'; do
    cluster sql "DROP $name" >/dev/null
  done
  psql -qc 'DROP TABLE sample_orders, sample_customers'
}
trap clean_up EXIT
trap exit INT TERM

cluster mirror shop sample_orders sample_customers --name sample_copies
cluster sql "CREATE STREAM sample_revenue INTO TABLE sample_cities KEY (city) AS
  SELECT city, sum(amount) AS total
  FROM follow_postgres('shop', 'sample_orders') o JOIN follow_postgres('shop', 'sample_customers') c ON c.id = o.customer_id
  GROUP BY city"

for change in "UPDATE sample_customers SET city = 'Cork' WHERE name = 'Ada'" 'DELETE FROM sample_orders WHERE id = 3' \
  'ALTER TABLE sample_orders ADD paid boolean DEFAULT true'; do
  psql -qec "$change"
  sleep 5
  cluster sql 'FROM sample_orders ORDER BY id'
  cluster sql 'FROM sample_cities ORDER BY city'
done
