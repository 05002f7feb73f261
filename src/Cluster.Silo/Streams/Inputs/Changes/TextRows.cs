using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// Rows as the log has them: the text of each of <see cref="ReplicatedTable.Columns"/>. The server parses them and compares their keys,
/// since only it knows every type and collation.
/// </summary>
internal sealed class TextRows<T>(RecordShape shape, ReplicatedTable table, RowMaker<T> maker)
{
    private readonly RowMaker<T> _maker = maker;
    private readonly ReplicatedColumn[] _keys = Array.FindAll(table.Columns, read => read.IsKey);

    /// <summary>A hash of what decides whether a row fits. With basic readers alone, it is the hash that release 0.3.0 stored.</summary>
    public string Form { get; } = ReplicatedTable.Hash(shape.Members.Zip(maker.Readers)
        .OrderBy(pair => pair.First.Name, StringComparer.Ordinal).Select(pair => pair.Second)
        .SelectMany(reader =>
            reader.IsBasic ? NamesOf(reader.Target) : ["nested", .. NestedNamesOf(reader.Target, []), .. reader.JsonFields]));

    public string[] KeyOf(string?[] row) => Array.ConvertAll(row[.._keys.Length], value => value!);

    public DeadLetter LetterOf(string?[] row, string error) => new(
        JsonSerializer.Serialize(table.Columns.Select(read => read.Column.Name).Zip(row).ToDictionary(), EventJson.Shared),
        $"{table.Table.Quoted}, {List(_keys, (key, i) => $"{key.Column.Name} {row[i]}")}",
        $"The row does not fit {typeof(T).Name}: {error}");

    /// <summary>Reads a snapshot's rows after a key, in the order of their keys.</summary>
    public async IAsyncEnumerable<List<LoggedChange>> CopyAsync(
        NpgsqlConnection snapshot, string[]? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // This locks the table. TRUNCATE and ALTER TABLE ignore snapshots, so one that came first would make it look empty.
        await snapshot.ExecuteAsync($"SELECT FROM {table.Table.Quoted} LIMIT 0", [], cancellationToken);
        const string FindRewritten = "SELECT 1 FROM pg_class WHERE oid = ANY($1::oid[]) AND relfilenode <> pg_relation_filenode(oid)";
        if (await snapshot.FindAsync(FindRewritten, [table.Leaves.Select(id => (long)id).ToArray()], cancellationToken) is not null)
            throw new ClusterException($"{table.Table.Quoted} was truncated or rewritten as its snapshot began. The stream tries again.");

        var order = List(_keys, (key, _) => $"t.{key.Column.Quoted}");
        for (var count = ChangeLog.MaxRows; count == ChangeLog.MaxRows;)
        {
            await using var select = snapshot.Command(
                $"SELECT {List(table.Columns, (read, _) => $"t.{read.Column.Quoted}")} FROM {table.Table.Quoted} t "
                    + (after is null ? "" : $"WHERE ({order}) > ({Key(i => $"${i + 1}")}) ")
                    + $"ORDER BY {order} LIMIT {ChangeLog.MaxRows}",
                [.. after ?? []]);
            select.AllResultTypesAreUnknown = true;
            await using var reader = await select.ExecuteReaderAsync(cancellationToken);
            var (rows, size) = (new List<LoggedChange>(), 0L);
            for (count = 0; await reader.ReadAsync(cancellationToken); count++)
            {
                string?[] row = [.. table.Columns.Select((_, i) => reader.IsDBNull(i) ? null : reader.GetString(i))];
                rows.Add(new LoggedChange(null, row));
                (after, size) = (KeyOf(row), size + rows[^1].Size);
                if (size >= ChangeLog.MaxText)
                {
                    yield return rows;
                    (rows, size) = ([], 0);
                }
            }

            yield return rows;
        }
    }

    /// <summary>Parses each row into a value or an error. Skips rows whose keys are above <paramref name="lastKey"/>.</summary>
    public async Task<Dictionary<string?[], (T? Row, string? Error)>> ParseAsync(
        NpgsqlConnection connection, List<string?[]> rows, string[]? lastKey, CancellationToken cancellationToken)
    {
        var parsed = new Dictionary<string?[], (T? Row, string? Error)>(rows.Count, ReferenceEqualityComparer.Instance);
        if (rows.Count == 0)
            return parsed;

        var columns = table.Columns;
        var typed = List(columns, (read, i) => $"u.c{i}::{(read.IsEnum ? "text" : read.Column.Type)} AS {read.Column.Quoted}");
        await using var select = connection.Command(
            $"SELECT {_maker.Selected}, u.n::int FROM unnest({List(columns, (_, i) => $"${i + 1}")}) "
                + $"WITH ORDINALITY u ({List(columns, (_, i) => $"c{i}")}, n), LATERAL (SELECT {typed}) t "
                + (lastKey is null ? "" : $"WHERE ({Key(i => $"u.c{i}")}) <= ({Key(i => $"${columns.Length + i + 1}")})"),
            [.. columns.Select((_, i) => rows.ConvertAll(row => row[i])), .. lastKey ?? []]);
        await using var reader = await select.ExecuteReaderAsync(cancellationToken);
        for (List<T> made = []; await reader.ReadAsync(cancellationToken); made.Clear())
        {
            var row = rows[reader.GetInt32(reader.FieldCount - 1) - 1];
            parsed[row] = _maker.TryAdd(reader, made) is { } error ? (default, error) : (made[0], null);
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

    private static string List(ReplicatedColumn[] columns, Func<ReplicatedColumn, int, string> write) =>
        string.Join(", ", columns.Select(write));

    private string Key(Func<int, string> text) => List(_keys, (key, i) => $"{text(i)}::{key.Column.Type}{key.Collation}");
}
