using System.Collections;
using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Sql;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A table whose rows the server parses into records.</summary>
/// <param name="name">The table's name.</param>
/// <param name="convert">Makes an event's row of a record.</param>
/// <param name="heading">See <see cref="Heading"/>.</param>
internal sealed class TypedTable<TRecord, T>(string name, Func<TRecord, T> convert, T? heading)
    : FollowedTable<T>(name, RecordBinder.Of(typeof(TRecord)).Members, needsOldRows: true)
{
    private readonly RecordBinder _binder = RecordBinder.Of(typeof(TRecord));
    private RowMaker<TRecord> _maker = null!;

    /// <summary>Positions store this hash. With basic readers alone, it must equal the one that 0.3.0 stored.</summary>
    public override string Form => ReplicatedTable.Hash(_binder.Members.Zip(_maker.Readers)
        .OrderBy(pair => pair.First.OwnName, StringComparer.Ordinal).Select(pair => pair.Second)
        .SelectMany(reader =>
            reader.IsBasic ? NamesOf(reader.Target) : ["nested", .. NestedNamesOf(reader.Target, []), .. reader.JsonFields]));

    public override T? Heading => heading;

    public override async Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        _maker = new(_binder, Catalog.Table, await PostgresType.FindAsync(connection, Catalog.Table, cancellationToken));

    public override async Task<(T? Row, string? Error)[]> ParseAsync(
        NpgsqlConnection connection, List<string?[]> rows, CancellationToken cancellationToken)
    {
        var (parsed, columns) = (new (T?, string?)[rows.Count], Catalog.Columns);
        var typed = TableScan.List(columns, (read, i) => $"u.c{i}::{(read.IsEnum ? "text" : read.Column.Type)} AS {read.Column.Quoted}");
        await using var select = connection.Command(
            $"SELECT {_maker.Selected}, u.n::int FROM {TableScan.Unnest(columns)}, LATERAL (SELECT {typed}) t",
            [.. columns.Select((_, i) => rows.ConvertAll(row => row[i]))]);
        await using var reader = await select.ExecuteReaderAsync(cancellationToken);
        for (List<TRecord> made = []; await reader.ReadAsync(cancellationToken); made.Clear())
        {
            parsed[reader.GetInt32(reader.FieldCount - 1) - 1] = _maker.TryAdd(reader, made) is { } error
                ? (default, $"The row does not fit {typeof(TRecord).Name}: {error}")
                : (convert(made[0]), null);
        }

        return parsed;
    }

    private static string[] NamesOf(Type type) =>
        (Nullable.GetUnderlyingType(type) ?? type) is { IsEnum: true } named ? [$"{type}", .. Enum.GetNames(named)] : [$"{type}"];

    private static IEnumerable<string> NestedNamesOf(Type type, HashSet<Type> seen)
    {
        if (!seen.Add(type) || (CellValue.IsPlain(type) && !type.IsArray))
            return NamesOf(type);

        Type[] elements = type.IsArray ? [type.GetElementType()!] : type.GenericTypeArguments;
        var members = type.IsAssignableTo(typeof(IEnumerable)) ? [] : type.GetMembers().Where(one => one is PropertyInfo or FieldInfo);
        return NamesOf(type).Concat(elements.SelectMany(element => NestedNamesOf(element, seen)))
            .Concat(members.OrderBy(member => member.Name, StringComparer.Ordinal)
                .SelectMany(member => NestedNamesOf(RecordShape.TypeOf(member), seen).Prepend(member.Name)));
    }
}
