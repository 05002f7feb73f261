using System.Collections.Concurrent;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>The tables that a stream joins: as they were when it was created, and as they are now.</summary>
internal sealed class KeyedCopies(string stream, IReadOnlyList<JoinedTable> stored, CurrentTables current, ScriptWorkers workers)
{
    public const string Remedy = "Join a table that changes when you query the view, or read it with follow_table or follow_postgres.";

    private readonly ConcurrentDictionary<string, (long? Stamp, bool Differs)> _compared = [];

    public IReadOnlyList<JoinedTable> Stored => stored;

    public CurrentTables Current => current;

    /// <summary>The copies that the stream can neither follow nor wait for, so that earlier events would miss their change.</summary>
    public IReadOnlyList<JoinedTable> Fixed { get; init; } = [];

    /// <summary>The remedy for a change of <see cref="Fixed"/> copies.</summary>
    public static string RemedyFor(string stream) => "Create it again, so that all events meet the new rows. "
        + $"If only later events need them, run ALTER STREAM {stream} SET (wait_for_rows = false).";

    public static string NamesOf(IEnumerable<JoinedTable> copies) => string.Join(", ", copies.SelectMany(copy => copy.Origins).Distinct());

    /// <summary>Returns the problem if the last update has found other rows in a table that must not change, or null.</summary>
    /// <param name="kept">More such tables: the stream keeps rows that it must join with them again.</param>
    /// <param name="stop">Stops the check.</param>
    public async Task<string?> FindChangeAsync(IReadOnlyList<JoinedTable> kept, CancellationToken stop)
    {
        var now = current.Last;
        foreach (var copy in now.Stamp is null ? [] : kept.Union(Fixed))
        {
            if (await DiffersAsync(copy, now, stop))
            {
                return $"The rows of {NamesOf([copy])} have changed since the stream was created. "
                    + (kept.Contains(copy) ? $"Create it again. {Remedy}" : RemedyFor(stream));
            }
        }

        return null;
    }

    /// <summary>Compares the rows, because a compaction or a change of other columns also makes a new version.</summary>
    private async Task<bool> DiffersAsync(JoinedTable copy, TableCopies now, CancellationToken stop)
    {
        if (_compared.TryGetValue(copy.Name, out var known) && known.Stamp == now.Stamp)
            return known.Differs;

        var script = new SqlScript(JoinedTables.MaxBytes);
        script.Files("a", [script.Input(copy.Rows)]);
        script.Files("b", [script.Input(now.Tables.First(table => table.Name == copy.Name).Rows)]);
        var changed = script.Number("SELECT count(*) FROM ((FROM a EXCEPT ALL FROM b) UNION ALL (FROM b EXCEPT ALL FROM a))");
        await workers.RunAsync(script, stop);
        return (_compared[copy.Name] = (now.Stamp, Differs: changed.Number > 0)).Differs;
    }
}
