using Cluster.Silo.Streams.Inputs.Changes;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// Continues from a position that 0.4.0 stored, which has a hash of each table's definition and no state for each table. Only the source
/// database can supply that state.
/// </summary>
internal static class EarlierPosition
{
    /// <summary>A copy whose source has changed since the position waits for a snapshot.</summary>
    public static async Task AdoptAsync(NpgsqlConnection connection, ChangeSlot slot, MirrorEvents events, CancellationToken stop)
    {
        // A mark has "publication.version.membership" for each table.
        var (at, memberships) = (events.At, events.At.Mark!.Publication?.Split(' ') ?? [""]);
        events.Publication = string.Join('.', memberships[0].Split('.').SkipLast(1));
        var (_, members) = await slot.Publication.FindAsync(connection, stop);

        // A statement may have changed the plan before the stream ran again.
        var marks = at.OtherMarks.Prepend(at.Mark!).ToList();
        foreach (var (name, listed) in events.Plan.Listed)
        {
            var copy = new MirroredTable(name, [listed.Name], CopyPhase.Waiting) { WasComplete = true };
            try
            {
                var table = await ReplicatedTable.FindAsync(connection, listed.Name, null, RowIdentity.Key, stop);
                var (now, id) = (table.MarkWith(new(0, null, at.Mark!.Publication, 0)), table.Relations[0].Id);
                var membership = FormattableString.Invariant($"{events.Publication}.{members.GetValueOrDefault(id)}");
                var isPublished = memberships.Contains(membership) && !at.WasUnlogged;
                if (isPublished && marks.Find(mark => mark.Shape == now.Shape) is { } before
                    && await table.FindGapAsync(connection, before, now, stop) is null)
                {
                    var shape = SourceShape.Of(table, listed, null);
                    copy = copy with { Phase = CopyPhase.Following, Id = id, Membership = members[id], Shape = shape };
                }
            }
            catch (ClusterException e)
            {
                copy = copy with { Problem = e.Message, IsUnfit = true };
            }

            events.Add(copy);
        }
    }
}
