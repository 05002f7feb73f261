using Cluster.Sql;
using Cluster.Streams;
using Npgsql;

namespace Cluster.TestKit;

/// <summary>A schema under random writes and random migrations. PostgreSQL is the referee of its copies.</summary>
internal sealed class MigratingShop(string server, int seed)
{
    private const string Columns = "n int, price numeric(6, 2), title varchar(20), note text";

    private readonly Random _random = new(seed);
    private readonly List<Source> _tables = [];
    private readonly List<int> _partitions = [0, 100, 200];
    private int _names;

    public string Schema { get; } = $"migrating{seed}";

    /// <summary>The migrations so far, for the message of a failure.</summary>
    public List<string> History { get; } = [];

    private string Connection => $"{server};Search Path={Schema};Pooling=false";

    /// <summary>Returns the rows with the names of their columns, as <see cref="ReadCopyAsync"/> does.</summary>
    public static async Task<string> ReadSourceAsync(string server, string query)
    {
        await using var connection = new NpgsqlConnection(server);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(query, connection) { AllResultTypesAreUnknown = true };
        await using var reader = await command.ExecuteReaderAsync();
        var (columns, rows) = (Enumerable.Range(0, reader.FieldCount), new List<object?[]>());
        var names = columns.Select(reader.GetName).ToList();
        while (await reader.ReadAsync())
            rows.Add([.. columns.Select(i => reader.IsDBNull(i) ? null : reader.GetString(i))]);

        return Write(names, rows);
    }

    /// <summary>Reads a subquery, or a copy even if it is stale.</summary>
    public static async Task<(string Rows, string Warnings)> ReadCopyAsync(ClusterSql sql, string table)
    {
        var source = table.StartsWith('(') ? table : $"stale.{table}";
        var copy = await sql.QueryAsync(SqlQuery.FromText($"SELECT COLUMNS(*)::VARCHAR FROM {source}"));
        return (Write(copy.Columns.Select(column => column.Name), copy.Rows), string.Join(' ', copy.Warnings));
    }

    public async Task CreateAsync()
    {
        await RunAsync($"""
            CREATE SCHEMA {Schema};
            CREATE TABLE {Add("history")} (id int, {Columns}); ALTER TABLE {_tables[^1].Name} REPLICA IDENTITY FULL;
            CREATE TABLE {Add("payment")} (id int PRIMARY KEY, {Columns}) PARTITION BY RANGE (id);
            {string.Concat(_partitions.Select(from => $"CREATE TABLE part{from} PARTITION OF {_tables[^1].Name} {Bounds(from)};"))}
            {NewTable()}; {NewTable()}
            """);
        for (var i = 0; i < 10; i++)
            await WriteAsync();
    }

    public Task WriteAsync() => RunAsync(string.Join(';', Enumerable.Range(0, _random.Next(2, 9)).Select(_ => Change())));

    /// <summary>Half of the migrations share their transaction with writes.</summary>
    public async Task MigrateAsync()
    {
        var before = _random.Next(2) == 0 ? Change() : "";
        History.Add(Migration());
        await RunAsync($"{before}; {History[^1]}; {(before is "" ? "" : Change())}");
    }

    /// <summary>Waits until the copies have the names of the tables, and each equals its source without a warning.</summary>
    public async Task CheckAsync(ClusterSql sql, StreamJob stream)
    {
        await Eventually.GivesAsync(
            async () => (await sql.QueryAsync(SqlQuery.FromText("SHOW TABLES"))).Rows.Select(row => $"{row[0]}").Where(IsCopy).ToHashSet(),
            copies => copies.SetEquals(_tables.Select(table => table.Name)));
        foreach (var table in _tables)
        {
            var (expected, seen) = (await ReadSourceAsync(Connection, $"SELECT * FROM {table.Name}"), "");
            await Eventually.TrueAsync(IsEqualAsync, () => $"{table.Name} follows {string.Join("; ", History.TakeLast(8))}\n{seen}");

            async Task<bool> IsEqualAsync()
            {
                await Task.Delay(seen is "" ? 0 : 300);
                var status = await stream.GetStatusAsync();
                seen = $"{status.Problem} {status.Progress} {string.Join(' ', status.Copies)}";
                var copy = status.Copies.FirstOrDefault(copy => copy.Source == $"{Schema}.{table.Name}");
                if (copy is null or { State: TableCopyState.Filling } || status.Progress is not null)
                    return false;

                var (rows, warnings) = await ReadCopyAsync(sql, copy.Table);
                var (ours, theirs) = (rows.Split('\n'), expected.Split('\n'));
                seen += $"\n{warnings}\nmissing: {theirs.Except(ours).FirstOrDefault()}\nextra: {ours.Except(theirs).FirstOrDefault()}";
                return rows == expected && warnings is "";
            }
        }
    }

    private static string Write(IEnumerable<string> names, IEnumerable<IEnumerable<object?>> rows) => string.Join('\n',
        rows.Select(row => string.Join(',', row.Select(value => value ?? "NULL"))).Order(StringComparer.Ordinal)
            .Prepend(string.Join(',', names)));

    private static string Bounds(int from) => $"FOR VALUES FROM ({from}) TO ({from + 100})";

    private async Task RunAsync(string statements)
    {
        await using var connection = new NpgsqlConnection(Connection);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statements, connection);
        await command.ExecuteNonQueryAsync();
    }

    private string Add(string kind)
    {
        _tables.Add(new(kind) { Name = NewName(kind) });
        return _tables[^1].Name;
    }

    private bool IsCopy(string name) => _tables.Exists(table => name.StartsWith($"{table.Kind}{seed}_", StringComparison.Ordinal));

    private string NewName(string kind) => $"{kind}{seed}_{_names++}";

    /// <summary>A note is stored outside its row, so an update that leaves it does not log it.</summary>
    private string NewTable() => $"CREATE TABLE {Add("film")} (id int PRIMARY KEY, {Columns}); "
        + $"ALTER TABLE {_tables[^1].Name} ALTER note SET STORAGE EXTERNAL; INSERT INTO {_tables[^1].Name} (id, n) VALUES (1, 1), (2, 2)";

    private string Change()
    {
        var table = Pick([.. _tables]);
        var id = table.Kind == "payment" ? Pick([.. _partitions]) + _random.Next(40) : _random.Next(40);
        var (column, value) = (Pick([.. table.Numbers]), Pick($"{_random.Next(99)}", $"{_random.Next(9)}", "NULL"));
        var note = Pick("NULL", "''", $"repeat('ä{_random.Next()}', 300)");
        return Pick(
            $"INSERT INTO {table.Name} (id, {column}, price, title, note) SELECT i, {value}, i % 50 / 4.0, 't' || i, {note} "
                + $"FROM generate_series({id}, {id + 4}) i ON CONFLICT DO NOTHING",
            $"INSERT INTO {table.Name} (id) VALUES ({id}), ({id}) ON CONFLICT DO NOTHING",
            $"UPDATE {table.Name} SET {column} = {value} WHERE id % 5 = {id % 5}",
            $"UPDATE {table.Name} SET id = {id} WHERE id = (SELECT max(id) FROM {table.Name}) "
                + $"AND {id} NOT IN (SELECT id FROM {table.Name})",
            $"DELETE FROM {table.Name} WHERE id % 13 = {id % 13}");
    }

    private string Migration()
    {
        var table = Pick([.. _tables]);
        var (alter, column, name) = ($"ALTER TABLE {table.Name}", Pick([.. table.Numbers]), $"c{_names++}");
        var (payments, next) = (_tables[1].Name, _partitions[^1] + 100);
        switch (_random.Next(12))
        {
            case 0 or 1:
                table.Numbers.Add(name);
                return $"{alter} ADD {name} int {Pick("", "DEFAULT 7", "DEFAULT 7", "DEFAULT random() * 9")}";
            case 2 or 3 when table.Numbers.Count > 1:
                table.Numbers.Remove(column);
                return $"{alter} DROP {column}";
            case 2 or 3 or 4:
                table.Numbers[table.Numbers.IndexOf(column)] = name;
                return $"{alter} RENAME {column} TO {name}";
            case 5 or 6:
                return $"{alter} ALTER " + Pick(
                    $"{column} TYPE bigint", $"{column} TYPE numeric(22, 1)", $"{column} TYPE int USING {column} / 2", "title TYPE text",
                    $"price TYPE numeric({Math.Min(_names + 7, 38)}, 3)");
            case 7:
                return $"{alter} RENAME TO {table.Name = NewName(table.Kind)}";
            case 8:
                var oldest = _partitions[0];
                _partitions.Add(next);
                _partitions.RemoveAt(0);
                return $"CREATE TABLE part{next} PARTITION OF {payments} {Bounds(next)}; DROP TABLE part{oldest}";
            case 9:
                _partitions.Add(next);
                return $"CREATE TABLE loaded{next} (LIKE {payments} INCLUDING ALL); "
                    + Pick("", $"INSERT INTO loaded{next} VALUES ({next}); ")
                    + $"ALTER TABLE {payments} ATTACH PARTITION loaded{next} {Bounds(next)}; ALTER TABLE loaded{next} RENAME TO part{next}";
            case 10 when _tables.Count < 7:
                return NewTable();
            default:
                return Pick($"TRUNCATE {table.Name}", $"TRUNCATE part{Pick([.. _partitions])}");
        }
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private sealed class Source(string kind)
    {
        public string Kind => kind;

        public required string Name { get; set; }

        /// <summary>The columns that migrations change.</summary>
        public List<string> Numbers { get; } = ["n"];
    }
}
