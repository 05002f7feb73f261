using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;
using NpgsqlTypes;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// Decides what a new definition of its source means for a copy. The log has no DDL, so this compares two definitions. Columns are known
/// by their numbers, which no statement changes.
/// </summary>
internal sealed class Migration(
    NpgsqlConnection connection, ReplicatedTable table, SourceShape before, SourceShape now, SourceColumn[]? leftOut)
{
    /// <summary>A column that is added with a constant default has that value in the catalog, and not in the earlier rows.</summary>
    private const string FindMissing =
        "SELECT DISTINCT array_to_string(attmissingval, '') FROM pg_attribute WHERE attrelid = ANY($1::oid[]) AND attname = $2";

    private static readonly Dictionary<string, int> IntegerDigits = new() { ["SMALLINT"] = 5, ["INTEGER"] = 10, ["BIGINT"] = 19 };

    private readonly List<(IEnumerable<int> Columns, string Reason)> _doubts = [];

    /// <summary>The conditions for the rows of partitions that are gone, with the earlier names of the columns.</summary>
    public List<string?> Removals { get; } =
    [
        .. from gone in before.Relations.ExceptBy(now.Relations.Select(relation => relation.Link), relation => relation.Link)
           where Array.Exists(now.Relations, relation => relation.Id == gone.Parent)
           select PartitionBounds.ConditionOf(before, gone),
    ];

    private string Source => table.Table.Quoted;

    /// <summary>A rewrite applies the expression of USING, or a volatile default, and logs no row.</summary>
    private bool IsRewritten { get; } =
        before.Relations.Join(now.Relations, old => old.Id, next => next.Id, (old, next) => old.File != next.File).Contains(true);

    /// <summary>Whether one type of DuckDB holds every value of another.</summary>
    public static bool Holds(string wider, string type) => (wider, type) switch
    {
        _ when wider == type => true,
        ("DOUBLE", "FLOAT" or "INTEGER" or "SMALLINT") or ("FLOAT", "SMALLINT") or ("TIMESTAMP", "DATE") => true,
        ("VARCHAR", _) => type == "UUID" || IntegerDigits.ContainsKey(type),
        _ when IntegerDigits.TryGetValue(wider, out var digits) => IntegerDigits.GetValueOrDefault(type, int.MaxValue) <= digits,
        _ => (TextRows.DigitsOf(wider), DigitsOf(type)) is ({ } next, { } old)
            && next.Scale >= old.Scale && next.Precision - next.Scale >= old.Precision - old.Scale,
    };

    /// <summary>Returns the copy's next state.</summary>
    public async Task<MirroredTable> ApplyAsync(MirroredTable copy, CancellationToken cancellationToken)
    {
        var (shape, problem) = (now with { Columns = [.. now.Columns] }, FindProblem());
        var next = copy with { Shape = shape, LeftOut = leftOut };
        if (copy.LeftOut?.FirstOrDefault(column => now.Find(column.Number) is not null) is { } included)
            problem ??= $"The column {included.Name} of {Source} is no longer left out.";

        var onlyGrew = CountOf(next.WholeShape) - CountOf(copy.WholeShape) == now.LastColumn - before.LastColumn;
        for (var i = 0; i < shape.Columns.Length && problem is null; i++)
        {
            var column = shape.Columns[i];
            var value = before.Find(column.Number) is { } old
                ? Carry(old, column)
                : await FindDefaultAsync(column, onlyGrew, cancellationToken);
            shape.Columns[i] = column with { Default = value is null ? null : column.NewConversion()(value) };
            if (value is not null && shape.Columns[i].Default is null)
                problem = $"{Source} has a new default. {TextRows.Misfit(column.Name, column.Type, value)}";
        }

        // An incomplete snapshot continues after a key, which must sort as before.
        if (copy.Phase == CopyPhase.Filling && !Casts(before).SequenceEqual(Casts(now)))
            problem ??= $"The key of {Source} has another type.";

        problem ??= Removals.Contains(null) ? $"A partition of {Source} was detached or dropped." : null;
        if (problem is not null)
            return next.Outdated(problem) with { Shape = now };

        if (await table.HasGainedRowsAsync(connection, before.Relations.Select(relation => relation.Link), cancellationToken))
            _doubts.Add(([], $"A partition of {Source} was attached or rewritten, and has rows."));

        if (!Names(copy.WholeShape).SequenceEqual(Names(next.WholeShape)))
        {
            var end = await connection.FindAsync("SELECT pg_current_wal_insert_lsn()", [], cancellationToken);
            var past = new PastShape(copy.WholeShape with { Relations = [] }, (ulong)(NpgsqlLogSequenceNumber)end!);
            next = next with { Past = [.. copy.Past, past] };
        }

        return _doubts.Aggregate(next, (state, doubt) => state.Doubting(doubt.Columns, doubt.Reason));

        static int CountOf(SourceShape shape) => shape.WithoutGenerated.Columns.Length + shape.Generated.Count;

        static IEnumerable<string?> Casts(SourceShape shape) => shape.Columns.Take(shape.Keys).Select(key => key.Cast);

        static IEnumerable<(int, string, uint)> Names(SourceShape shape) => shape.Columns
            .Select(column => (column.Number, column.Name, column.TypeId)).Concat(shape.Generated.Select(one => (one.Value, one.Key, 0u)));
    }

    private static (int Precision, int Scale)? DigitsOf(string type) =>
        IntegerDigits.TryGetValue(type, out var digits) ? (digits, 0) : TextRows.DigitsOf(type);

    private string? FindProblem()
    {
        if (!KeyOf(before).Select(key => key.Number).SequenceEqual(KeyOf(now).Select(key => key.Number)))
            return $"The key of {Source} was ({NamesOf(KeyOf(before))}), and is now ({NamesOf(KeyOf(now))}).";

        if (Array.Find(now.Columns, column => column.Generation != before.Find(column.Number)?.Generation) is { } generated)
            return $"The generated column {generated.Name} of {Source} is new to the copy, or its expression has changed.";

        return now.Columns.Join(before.Columns, next => next.Number, old => old.Number, (next, old) => Holds(next.Type, old.Type)
            ? null
            : $"The column {next.Name} of {Source} is now read as {next.Type}, which cannot take over its values of {old.Type}.")
            .OfType<string>().FirstOrDefault();

        static SourceColumn[] KeyOf(SourceShape shape) => shape.Columns[..shape.Keys];

        static string NamesOf(SourceColumn[] columns) => string.Join(", ", columns.Select(column => column.Name));
    }

    /// <summary>Notes whether a column's values may have changed, and returns its default.</summary>
    private string? Carry(SourceColumn old, SourceColumn column)
    {
        var isRetyped = old.TypeId != column.TypeId && !(IsText(old) && IsText(column));
        if (isRetyped || (IsRewritten && old.Writer != column.Writer))
            _doubts.Add(([column.Number], $"The column {column.Name} of {Source} was altered."));
        else if (old.Labels?.Except(column.Labels ?? []).Any() == true)
            _doubts.Add(([column.Number], $"The enum or composite type of the column {column.Name} of {Source} was altered."));

        return (old.Type, column.Type) is ("FLOAT", "DOUBLE") ? LoggedColumns.Widen(old.Default) : old.Default;

        static bool IsText(SourceColumn column) => column.TypeId is TypeIds.Text or TypeIds.Varchar;
    }

    /// <summary>Returns the value that the earlier rows probably have in a new column, and notes if that is uncertain.</summary>
    private async Task<string?> FindDefaultAsync(SourceColumn column, bool onlyGrew, CancellationToken cancellationToken)
    {
        var values = await connection.QueryAsync(FindMissing, [table.LeafIds, column.Name], cancellationToken);

        // Unless the table only grew, a column that was dropped meanwhile may have had the same name.
        var isCertain = values.Count <= 1 && onlyGrew && column.Number > before.LastColumn;
        if (IsRewritten || !isCertain)
            _doubts.Add(([column.Number], $"The column {column.Name} was added to {Source}, with values that the log may lack."));

        return values.Select(row => row[0]).OfType<string>().FirstOrDefault();
    }
}
