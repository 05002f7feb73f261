using System.Collections.Concurrent;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>The tables that a stream with rows by key joins: as they were when it was created, and as they are now.</summary>
internal sealed class KeyedCopies(IReadOnlyList<JoinedTable> stored, CurrentTables current, ScriptWorkers workers)
{
    public const string Remedy = "Join a table that changes when you query the view, or read it with follow_table or follow_postgres.";

    private readonly ConcurrentDictionary<string, (long? Stamp, bool Differs)> _compared = [];

    public IReadOnlyList<JoinedTable> Stored => stored;

    public CurrentTables Current => current;

    /// <summary>The stream's name if no step may join other rows than the stored ones, as in some plans that 0.5.0 stored.</summary>
    public string? FixedIn { get; init; }

    /// <summary>The remedy for a stream that <see cref="FixedIn"/> names.</summary>
    public static string RemedyFor(string stream) =>
        $"Create it again, so that its events wait for their rows. Or run ALTER STREAM {stream} SET (wait_for_rows = false).";

    public static string NamesOf(IEnumerable<JoinedTable> copies) => string.Join(", ", copies.SelectMany(copy => copy.Origins).Distinct());

    /// <summary>Updates <see cref="Current"/>, and returns why a step cannot run now, or null.</summary>
    /// <param name="used">The stored copies that the step reads.</param>
    /// <param name="mayChange">Whether the step can join other rows than these.</param>
    /// <param name="stop">Stops the check.</param>
    public async Task<string?> CheckAsync(List<JoinedTable> used, bool mayChange, CancellationToken stop)
    {
        try
        {
            var now = used.Count == 0 ? current.Last : await current.UpdateAsync(stop);
            var mayDiffer = mayChange && FixedIn is null;
            foreach (var copy in mayDiffer || now.Stamp is null ? [] : used)
            {
                if (await DiffersAsync(copy, now, stop))
                {
                    return $"The rows of {NamesOf([copy])} have changed since the stream was created. "
                        + (FixedIn is null ? $"Create it again. {Remedy}" : RemedyFor(FixedIn));
                }
            }

            return null;
        }
        catch (ClusterException e)
        {
            return e.Message;
        }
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
