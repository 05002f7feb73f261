using Cluster.Silo.Sql.Statements;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>The WITH clause of a stream.</summary>
/// <param name="DeletionVectors">Whether the tables mark replaced rows instead of rewriting their files.</param>
/// <param name="Interval">The time between commits, or null for the default.</param>
/// <param name="Prefix">The beginning of the names of a mirror's copies.</param>
internal sealed record StreamOptions(bool DeletionVectors = false, TimeSpan? Interval = null, string Prefix = "")
{
    private const int MaxPrefixLength = 32;

    private static readonly TimeSpan MaxInterval = TimeSpan.FromHours(1);

    /// <summary>Whether a row that a joined table gains later still meets the events that had no match.</summary>
    public bool WaitsForRows { get; init; } = true;

    /// <summary>Reads the clause, if it comes next.</summary>
    public static StreamOptions Parse(StatementReader reader, bool hasKeyedTable)
    {
        var options = new StreamOptions();
        if (!reader.Sees("WITH", "("))
            return options;

        reader.Expect("WITH");
        reader.Names(name =>
        {
            reader.Expect("=");
            options = name.ToUpperInvariant() switch
            {
                "DELETION_VECTORS" => options with { DeletionVectors = FollowCall.Flag(reader) },
                "INTERVAL" => options with { Interval = IntervalOf(reader) },
                "PREFIX" => options with { Prefix = PrefixOf(reader) },
                "WAIT_FOR_ROWS" => options with { WaitsForRows = FollowCall.Flag(reader) },
                _ => throw reader.Error(
                    $"A stream has no option {name}. It has deletion_vectors, interval and wait_for_rows, and MIRROR has prefix."),
            };
        });
        if (options.Prefix is not "" && !reader.Sees("MIRROR"))
            throw reader.Error("Only MIRROR has a prefix. Give the table's whole name after INTO TABLE.");

        var isForTables = options.DeletionVectors || options.Interval is not null;
        var hasTables = hasKeyedTable || reader.Sees("MIRROR");
        return hasTables || !isForTables
            ? options
            : throw reader.Error("Only MIRROR and INTO TABLE ... KEY have deletion_vectors and interval. Remove that option.");
    }

    private static string PrefixOf(StatementReader reader) =>
        reader.Text() is { Length: <= MaxPrefixLength } prefix && prefix.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_')
            ? prefix
            : throw reader.Error($"A prefix has up to {MaxPrefixLength} ASCII letters, digits and _, as in prefix = 'shop_'.");

    private static TimeSpan IntervalOf(StatementReader reader) =>
        StreamParser.TryDuration(reader) is { Ticks: > 0 } interval && interval <= MaxInterval
            ? interval
            : throw reader.Error("Give an interval from 1 SECOND to 1 HOUR, as in interval = 10 SECONDS.");
}
