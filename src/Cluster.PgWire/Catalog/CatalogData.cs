using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Cluster.PgWire;

/// <summary>Supplies the JSON parameters from which <c>catalog.sql</c> builds its relations.</summary>
internal static class CatalogData
{
    private const int FirstTableOid = 16_384;

    public static async Task AddAsync(
        BoundSql sql, Transaction transaction, Login login, Settings settings, Action<string> warn, CancellationToken cancellationToken)
    {
        var used = Tokens.Of(sql.Text).Select(token => token.Text).ToHashSet();
        var database = login.Startup["database"];
        Add("pg_session", new[] { new { _user = login.User, _database = database, _pid = login.Key >> 32 } });
        Add("pg_settings", settings.Values.Current.Keys.Select(name => new { _key = name, _value = settings[name] }));
        Add("pg_types", PgType.All.Select(type => new
        {
            _type = type.Oid,
            _short = type.Name,
            _long = type.SqlName,
            _length = type.Length,
            _array = type.ArrayOid,
            _element = type.Element?.Oid ?? 0,
        }));
        if (!used.Overlaps(["$pg_tables", "$pg_columns"]))
            return;

        var oids = new HashSet<int>();
        var tables = (await transaction.ListTablesAsync(used.Contains("$pg_columns"), cancellationToken))
            .Select(table => (table, oid: TakeOid(table.Name, oids))).ToList();
        Add("pg_tables", tables.Select(entry => new { _table = entry.oid, _name = entry.table.Name, _query = entry.table.Query }));
        Add("pg_columns", tables.SelectMany(entry => entry.table.Columns.Select((column, i) =>
        {
            var (name, type, mod) = PgColumn.Of(column.Name, column.Type);
            return new { _table = entry.oid, _column = name, _number = i + 1, _type = type.Oid, _mod = mod, _null = column.IsNullable };
        })));
        foreach (var (table, _) in tables.Where(entry => entry.table.Error is not null && used.Contains("$pg_columns")))
            warn($"The columns of {table.Name} are not listed: {table.Error}");

        void Add(string name, object rows)
        {
            if (used.Contains($"${name}"))
                sql.Values[name] = JsonSerializer.Serialize(rows);
        }
    }

    /// <summary>Derives an OID from the name, because clients carry it from one query or connection to the next.</summary>
    private static int TakeOid(string name, HashSet<int> taken)
    {
        var oid = FirstTableOid + (BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes(name))) >>> 2);
        while (!taken.Add(oid))
            oid++;

        return oid;
    }
}
