using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Parts;
using Cluster.Silo.Sql.Statements;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>A query as distributed steps, followed by one step that merges their output.</summary>
/// <param name="What">The display name of the divided input.</param>
/// <param name="SharedSteps">The shared steps. Each reads the rows of the one before.</param>
/// <param name="Merge">The last step, which reads <see cref="WorkerRequest.StoredTable"/>.</param>
/// <param name="Types">The names and types of the answer's columns.</param>
/// <param name="How">A description of the strategy, for display.</param>
internal sealed record SplitQuery(string What, IReadOnlyList<SplitStep> SharedSteps, string Merge, IReadOnlyList<string> Types, string How)
{
    /// <summary>Replaces an expensive last step with another distributed step and a cheaper merge.</summary>
    public Regrouping? Regroup { get; init; }

    /// <summary>Samples that can each show that <see cref="Instead"/> suits the tables better.</summary>
    public IReadOnlyList<TableSample> Samples { get; init; } = [];

    /// <summary>Builds the alternative plan; null if the alternative is not to split.</summary>
    public Func<SplitQuery?>? Instead { get; init; }

    /// <summary>The files that each part must find on its disk.</summary>
    public LocalInputs? LocalInputs { get; init; }

    /// <summary>Splits a query if that is guaranteed to preserve its result.</summary>
    /// <param name="query">The query; its tree is changed.</param>
    /// <param name="sharing">How it is shared.</param>
    /// <param name="obstacle">The user-facing reason why the query is not split; null if it is.</param>
    public static SplitQuery? Create(QueryAnalysis query, Sharing sharing, out string? obstacle)
    {
        var root = query.Query;
        SafeSyntax.CastDoubles(root);
        if (root.Type() != "SELECT_NODE")
        {
            obstacle = "it combines several queries";
            return null;
        }

        var found = SafeSyntax.Obstacle(root) ?? new SameEverywhere(query).Obstacle() ?? ClearNames.Obstacle(query);
        obstacle = query.Obstacle ?? (found is null ? null : $"it {found}");
        if (obstacle is not null)
            return null;

        var table = PartitionedTable.Find(root);
        var join = KeyedJoin.Find(query, sharing, isNeeded: table is null);
        var split = Create(query, table, join, sharing, out obstacle);
        var mustExchange = table is null && sharing.ExchangesAll;
        if (split is null || join is null || mustExchange)
            return split;
        return split with { Samples = join.Samples(query, sharing), Instead = () => Create(query, table, null, sharing, out _) };
    }

    private static SplitQuery? Create(QueryAnalysis query, PartitionedTable? table, KeyedJoin? join, Sharing sharing, out string? obstacle)
    {
        var (root, silos) = (query.Query, sharing.Silos);
        if (table is null && join is null)
        {
            obstacle = "its largest table is used where it cannot be divided, such as in a subquery that aggregates";
            return null;
        }

        var parts = table is null ? []
            : (query.IsWritten ? EvenParts.Divide(table.Files, silos) : null) ?? InputPart.Divide(table.Files, silos);
        if (join is null && parts.Count < 2)
        {
            obstacle = table!.Files.Files.Count == 1
                ? "its largest table is a single file that cannot be divided"
                : "the files of its largest table might be read differently one by one";
            return null;
        }

        if (Steps.Of(query, sharing.MaxRows, out obstacle) is not { } steps)
            return null;

        // However many silos there are, each would still read more than half of the input.
        if (join is null && !sharing.ExchangesAll && PartitionedTable.TotalOf(root) >= 2 * table!.Files.Bytes)
        {
            obstacle = "each part would read other tables whole that are together as large as the divided one";
            return null;
        }

        if (join is not null || table!.Files.IsText)
            return ByRows(query, steps, table, parts, join, sharing);

        if (steps.GivesValues)
        {
            var byKeys = ByKeys(steps);
            obstacle = byKeys is null ? "the values that it needs would travel for longer than one silo reads them" : null;
            return byKeys;
        }

        var split = ByRows(query, steps, table, parts, null, sharing);
        return split with
        {
            Samples = TableSample.OfGroups(query, steps, table, parts.Count, sharing),
            Instead = () => new AggregateSteps(query, givesValues: true).Split(out _) is { } values ? ByKeys(values) ?? split : split,
        };

        SplitQuery? ByKeys(Steps values)
        {
            if (KeyShares.Split(query, values, table.Name, sharing) is not { } shares)
                return null;
            var prefersPackedRows = silos > KeyShares.FewSilos && table.Files.CanPack;
            return prefersPackedRows ? ByRows(query, values, table, parts, null, sharing) : shares;
        }
    }

    /// <summary>Each part reads some rows of the table, or of both tables of the join if there is one.</summary>
    private static SplitQuery ByRows(
        QueryAnalysis query, Steps steps, PartitionedTable? table, IReadOnlyList<InputPart> parts, KeyedJoin? join, Sharing sharing)
    {
        // Use as many buckets as input parts, so that both have about the same size.
        var buckets = InputPart.Count(join?.Bytes ?? table!.Files.Bytes, sharing.Silos);
        var regroup = steps.Keys.Count == 0 ? null : Regrouping.Create(query, steps, buckets, sharing);
        var rows = new Rows(sharing.Within is null ? steps : steps with { GivesResult = false }, regroup is null ? 1 : buckets);
        return new SplitQuery(
            join is null ? $"{table!.Name} was divided" : $"{join.Name} were divided by the key that joins them",
            join is null
                ? [rows.Of(
                    [.. parts.Select(part => (table!.Over(steps.Part, part), part.Slice?.ToText() ?? "", part.Describe(table.Files), -1))])]
                : [join.Sides(sharing, buckets), rows.Of(
                [
                    .. Enumerable.Range(0, buckets)
                        .Select(bucket => (join.Over(steps.Part), "", Share(bucket, buckets, "of the keys"), bucket)),
                ])],
            sharing.Statement(steps.Merge),
            [.. query.Columns.Select(column => column.ToString())],
            sharing.Describe(steps.How))
        {
            Regroup = regroup,
        };
    }

    /// <summary>Describes the input of a key-partitioned part, for display.</summary>
    public static string Share(int bucket, int buckets, string what) =>
        string.Create(CultureInfo.InvariantCulture, $"share {bucket + 1:N0} of {buckets:N0} {what}");

    /// <summary>Builds the parts of a step, adding a bucket column if their rows may be shuffled.</summary>
    private sealed record Rows(Steps Steps, int Buckets)
    {
        public SplitStep Of(IReadOnlyList<(JsonObject Query, string Slice, string Reads, int Bucket)> parts) => new(
            [.. parts.Select(part => new QueryPart(
                QueryTree.ToStatement(Buckets == 1 ? part.Query : part.Query.WithBucket(Steps.Columns, Steps.Keys, Buckets)),
                Buckets == 1 ? Steps.Columns : [.. Steps.Columns, WorkerRequest.Bucket],
                part.Reads)
            {
                Slice = part.Slice,
                Bucket = part.Bucket,
            })],
            Buckets,
            Steps.GivesResult);
    }
}

/// <summary>The settings for splitting a query.</summary>
/// <param name="Silos">How many silos share it.</param>
/// <param name="MaxRows">How many rows the caller takes.</param>
/// <param name="FewRows">How many groups one silo merges quickly.</param>
/// <param name="ExchangesAll">Whether to split even where it rarely pays, such as in a join of small Parquet tables.</param>
internal sealed record Sharing(int Silos, int MaxRows, long FewRows, bool ExchangesAll)
{
    /// <summary>The minimum input size of a part.</summary>
    public long PartBytes { get; init; }

    /// <summary>Builds the outer query around the last step's tree, if only a nested query is split.</summary>
    public Func<JsonObject, JsonObject>? Within { get; init; }

    /// <summary>The text of the last step.</summary>
    public string Statement(JsonObject merge) => QueryTree.ToStatement(Within is null ? merge : Within(merge));

    /// <summary>Describes the strategy for display.</summary>
    public string Describe(string how) => Within is null ? how : $"{how}; one silo ran the rest of the query";
}

/// <summary>A step that is distributed across silos.</summary>
/// <param name="Parts">Its parts.</param>
/// <param name="Buckets">See <see cref="WorkerRequest.Buckets"/>.</param>
/// <param name="GivesResult">Whether its rows are rows of the result.</param>
internal sealed record SplitStep(IReadOnlyList<QueryPart> Parts, int Buckets, bool GivesResult);

/// <summary>A part of a step.</summary>
/// <param name="Query">The tree of the query.</param>
/// <param name="Columns">Its output columns.</param>
/// <param name="Reads">A description of its input, for display.</param>
internal sealed record QueryPart(string Query, IReadOnlyList<string> Columns, string Reads)
{
    /// <summary>See <see cref="WorkerRequest.Slice"/>.</summary>
    public string Slice { get; init; } = "";

    /// <summary>See <see cref="WorkerRequest.OnlyBucket"/>.</summary>
    public int Bucket { get; init; } = -1;

    /// <summary>The table name under which the next step reads its rows.</summary>
    public string Table { get; init; } = WorkerRequest.StoredTable;

    /// <summary>Its inputs in stores, if they are not those of the whole query.</summary>
    public QueryInputs? Inputs { get; init; }

    /// <summary>See <see cref="SqlPart.Write"/>.</summary>
    public PartWrite? Write { get; init; }
}
