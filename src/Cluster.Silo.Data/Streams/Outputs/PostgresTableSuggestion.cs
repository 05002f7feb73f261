using System.Numerics;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Writes the statement that creates a missing output table, for people to run.</summary>
internal static class PostgresTableSuggestion
{
    public static async Task<string> WriteAsync(
        NpgsqlConnection connection, string table, IReadOnlyList<BoundMember> members, IReadOnlyList<string> keys,
        CancellationToken cancellationToken)
    {
        // The server knows which names are reserved, such as order and user.
        string[] names = [.. members.Select(member => Name(member.Name))];
        var quoted = await connection.QueryAsync("SELECT quote_ident(name) FROM unnest($1) name", [names], cancellationToken);
        var parts = members
            .Select((member, i) => $"{quoted[i][0]} {TypeOf(member.Type)}{(member.IsNullable ? "" : " NOT NULL")}")
            .ToList();
        var indexes = keys.Select(key => ColumnNames.Find(key, names, out _)).ToList();
        if (indexes.Count > 0 && !indexes.Contains(-1))
        {
            var kind = indexes.TrueForAll(i => !members[i].IsNullable) ? "PRIMARY KEY" : "UNIQUE";
            parts.Add($"{kind} ({string.Join(", ", indexes.Select(i => quoted[i][0]))})");
        }

        return $"CREATE TABLE {table} ({string.Join(", ", parts)});";
    }

    /// <summary>ProductId becomes product_id.</summary>
    private static string Name(string property)
    {
        return string.Concat(property.Select((letter, i) => BeginsWord(i) ? $"_{letter}" : $"{letter}")).ToLowerInvariant();

        bool BeginsWord(int i) => i > 0 && char.IsUpper(property[i]) && !char.IsUpper(property[i - 1]);
    }

    private static string TypeOf(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => "text",
            TypeCode.Boolean => "boolean",
            TypeCode.Byte or TypeCode.SByte or TypeCode.Int16 => "smallint",
            TypeCode.UInt16 or TypeCode.Int32 => "integer",
            TypeCode.UInt32 or TypeCode.Int64 => "bigint",
            TypeCode.UInt64 or TypeCode.Decimal => "numeric",
            TypeCode.Single => "real",
            TypeCode.Double => "double precision",
            TypeCode.DateTime => "timestamptz",
            _ when type == typeof(DateTimeOffset) => "timestamptz",
            _ when type == typeof(DateOnly) => "date",
            _ when type == typeof(TimeOnly) => "time",
            _ when type == typeof(TimeSpan) => "interval",
            _ when type == typeof(Guid) => "uuid",
            _ when type == typeof(BigInteger) => "numeric",
            _ when type == typeof(byte[]) => "bytea",
            _ when PostgresType.ElementOf(type) is { } element && CsvLine.IsValue(element) => $"{TypeOf(element)}[]",
            _ => CsvLine.IsValue(type) ? "text" : "jsonb",
        };
    }
}
