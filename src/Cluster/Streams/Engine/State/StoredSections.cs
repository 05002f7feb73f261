using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// The format of a stream's documents: byte sections, each tagged with the slot of its operator or sink. Slots are stable across upgrades,
/// so a new build can read the old build's documents.
/// </summary>
internal static class StoredSections
{
    /// <summary>The slot of the stamps that belong to another slot's sections.</summary>
    public static int StampSlot(int slot) => slot + (1 << 29);

    public static byte[] Write(IEnumerable<(int Slot, byte[] Bytes)> sections)
    {
        var (writer, pieces) = (new RowWriter(), new List<byte[]>());
        foreach (var (slot, bytes) in sections)
        {
            writer.Length = 0;
            writer.WriteCount(slot);
            writer.WriteCount(bytes.Length);
            pieces.AddRange(writer.Written.ToArray(), bytes);
        }

        return Join(pieces);
    }

    /// <summary>Concatenates arrays with at most one copy. A growing buffer would take several times their size.</summary>
    public static byte[] Join(IReadOnlyList<byte[]> pieces)
    {
        if (pieces is [var only])
            return only;

        var (joined, at) = (GC.AllocateUninitializedArray<byte>(pieces.Sum(piece => piece.Length)), 0);
        foreach (var piece in pieces)
        {
            piece.CopyTo(joined, at);
            at += piece.Length;
        }

        return joined;
    }

    public static IEnumerable<byte[]> Read(byte[] document, int slot)
    {
        for (var reader = RowReader.Over(document); !reader.IsAtEnd;)
        {
            var isAsked = reader.ReadCount() == slot;
            var section = reader.Read(reader.ReadCount());
            if (isAsked)
                yield return section.ToArray();
        }
    }

    /// <summary>Loads the given key groups from a silo's documents into the states of the given slots.</summary>
    public static async Task LoadAsync(
        IStreamDocuments documents, StoredGroups stored, IEnumerable<(int Slot, KeyedState State)> states, HashSet<int> groups,
        Watermarks closed)
    {
        foreach (var name in groups.Count > 0 ? stored.Documents : [])
        {
            var document = await documents.ReadAsync(name).ConfigureAwait(false);
            foreach (var (slot, state) in states)
            {
                foreach (var section in Read(document, slot))
                {
                    (state as OperatorState)?.SectionStamps = Read(document, StampSlot(slot)).SingleOrDefault();
                    state.Load(section, groups.Contains, closed.Of(slot));
                }
            }
        }
    }
}
