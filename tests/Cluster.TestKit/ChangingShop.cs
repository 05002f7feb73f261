using System.Collections.Concurrent;
using Npgsql;

namespace Cluster.TestKit;

/// <summary>
/// Random transactions and random queries over two PostgreSQL tables. Each transaction also increments a version, which the queries select,
/// so any result of a stream can be compared with PostgreSQL's own answer at that commit.
/// </summary>
internal sealed class ChangingShop
{
    private readonly ConcurrentDictionary<string, List<string>> _answers = [];
    private readonly Random _random;
    private readonly string _connection;
    private readonly string _schema;

    public ChangingShop(string connection, int seed, int queries)
    {
        (_random, _schema) = (new(seed), $"shop{seed}");
        _connection = $"{connection};Search Path={_schema};Pooling=false";
        Query = string.Join("\nUNION ALL ", Enumerable.Range(0, queries)
            .Select(query => $"SELECT concat('q{query} ', a, ',', b, ',', c) AS line FROM {Rows(_random.Next(1, 4))} t")
            .Append("SELECT concat('note ', id, ' ', md5(note)) FROM orders WHERE note IS NOT NULL")
            .Append("SELECT concat('version ', n) FROM versions"));
    }

    public string Query { get; }

    public string Version { get; private set; } = "";

    public string StreamQuery =>
        $"WITH orders AS (FROM {Follow("orders")}), customers AS (FROM {Follow("customers")}), "
            + $"versions AS (FROM {Follow("versions")}) {Query}";

    public string Follow(string table) => $"follow_postgres('shop', '{_schema}.{table}')";

    /// <summary>A note is stored outside its row, so an update that leaves it does not log it.</summary>
    public Task CreateAsync() => CommitAsync($"""
        CREATE SCHEMA {_schema};
        CREATE TABLE versions (n int PRIMARY KEY);
        CREATE TABLE customers (id int PRIMARY KEY, city int, rank int);
        CREATE TABLE orders (note text, customer int, id int PRIMARY KEY, amount int);
        ALTER TABLE orders ALTER note SET STORAGE EXTERNAL;
        INSERT INTO versions VALUES (0);
        {string.Join(';', Enumerable.Range(0, 40).Select(_ => Change()))}
        """);

    public Task ChangeAsync() => CommitAsync(string.Join(';', Enumerable.Range(0, _random.Next(1, 6)).Select(_ => Change())));

    /// <summary>Returns the version of a stream's result, or null if it is still empty.</summary>
    /// <exception cref="InvalidOperationException">PostgreSQL had another answer at that version.</exception>
    public string? Check(IEnumerable<string> result)
    {
        var lines = result.Order(StringComparer.Ordinal).ToList();
        return lines.Count == 0 || (_answers.GetValueOrDefault(lines[^1], []) is var expected && lines.SequenceEqual(expected))
            ? lines.LastOrDefault()
            : throw new InvalidOperationException(
                $"At {lines[^1]}, missing: {Only(expected, lines)}; extra: {Only(lines, expected)}\n{Query}");

        static string Only(List<string> one, List<string> other) =>
            string.Join(' ', one.CountBy(line => line).Except(other.CountBy(line => line)).Take(9));
    }

    private async Task CommitAsync(string statements)
    {
        await using var connection = new NpgsqlConnection(_connection);
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var command = new NpgsqlCommand(
            $"SET jit = off; {statements}; UPDATE versions SET n = n + 1; SELECT ARRAY({Query})", connection);
        var lines = ((string[])(await command.ExecuteScalarAsync())!).Order(StringComparer.Ordinal).ToList();
        _answers[Version = lines[^1]] = lines;
        await transaction.CommitAsync();
    }

    private string Change()
    {
        var (id, other, note) = (_random.Next(40), _random.Next(40), Pick("NULL", "''", $"repeat('\"ä\\{_random.Next()}', 300)"));
        return _random.Next(60) == 0 ? $"TRUNCATE {Pick("orders", "customers", "orders, customers")}" : Pick(
            $"INSERT INTO orders SELECT {note}, (i + {Small()}) % 8, i, {Small()} FROM generate_series({id}, {id + 3}) i "
                + "ON CONFLICT DO NOTHING",
            $"INSERT INTO customers VALUES ({id % 8}, {Small()}, {Small()}) ON CONFLICT (id) DO UPDATE SET city = excluded.city",
            $"UPDATE orders SET {Pick($"amount = {Small()}", $"customer = {Small()}", $"note = {note}")} WHERE id % 9 = {id % 9}",
            $"UPDATE orders SET id = {other} WHERE id = (SELECT min(id) FROM orders WHERE id >= {id}) "
                + $"AND {other} NOT IN (SELECT id FROM orders)",
            Pick($"DELETE FROM orders WHERE id % 10 = {id % 10}", $"DELETE FROM customers WHERE id = {id % 8}"));
    }

    /// <summary>A subquery with the integer columns a, b and c, which means the same in both dialects.</summary>
    private string Rows(int depth)
    {
        if (depth == 0)
        {
            return Pick(
                "(SELECT customer AS a, amount AS b, id AS c FROM orders)", "(SELECT id AS a, city AS b, rank AS c FROM customers)");
        }

        var (x, y, join) = ($"{Rows(depth - 1)} x", $"{Rows(_random.Next(depth))} y", Pick("", "LEFT", "RIGHT", "FULL"));
        var on = $"x.a = y.{Column()}{Pick("", " AND x.b < y.b", " AND x.b % 2 = y.c % 2", " AND y.b > 2")}";
        return "(" + Pick(
            $"SELECT x.b AS a, y.b, x.c + y.c AS c FROM {x} {join} JOIN {y} ON {on} "
                + Pick("", "WHERE x.b > 1", "WHERE y.b IS NULL OR y.b < 5"),
            $"SELECT a, x.b, y.c FROM {x} {join} JOIN {y} USING (a)",
            $"SELECT y.a, x.b, x.c FROM {x}, {y} WHERE {on}",
            $"SELECT * FROM {x} WHERE " + Pick($"{Pick("", "NOT")} EXISTS (SELECT 1 FROM {y} WHERE {on})", $"b IN (SELECT a FROM {y})"),
            $"SELECT a, {Aggregate()} AS b, {Aggregate()} AS c FROM {x} GROUP BY a {Pick("", "HAVING count(*) > 1")}",
            $"SELECT b % 3 AS a, sum(c)::int AS b, count({Pick("*", "a")})::int AS c FROM {x} GROUP BY 1",
            $"SELECT a, b, total AS c FROM {x}, (SELECT {Aggregate()} AS total FROM {y}) z",
            $"SELECT DISTINCT a, b, c % 2 AS c FROM {x}",
            $"SELECT DISTINCT ON (a) * FROM {x} ORDER BY a, b DESC NULLS FIRST, c",
            $"SELECT a, b, ({Pick("lag(c)", "lead(c)", "sum(c)", "rank()", "row_number()")} "
                + $"OVER (PARTITION BY {Column()} ORDER BY a, b, c))::int AS c FROM {x}",
            $"SELECT * FROM {x} ORDER BY b, c, a LIMIT 5 OFFSET {_random.Next(3)}",
            $"SELECT * FROM {x} UNION {Pick("", "ALL")} SELECT {Pick($"c, a, b FROM {y}", "1, 2, 3")}") + ")";
    }

    private string Aggregate() => Pick(
        "count(*)", $"{Pick("count(", "sum(", "min(", "max(", "count(DISTINCT ")}{Column()})", "(sum(b) FILTER (WHERE c > 3))",
        "floor(avg(b) * 8)", "(2 * percentile_cont(0.5) WITHIN GROUP (ORDER BY b))") + "::int";

    private string Column() => Pick("a", "b", "c");

    private string Small() => _random.Next(8) == 0 ? "NULL::int" : $"{_random.Next(8)}";

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];
}
