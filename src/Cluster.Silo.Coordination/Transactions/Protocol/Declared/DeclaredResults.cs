using System.Collections.Immutable;
using System.Text;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// The callers' sessions and their unacknowledged results. This item commits atomically with the transactions' writes, so each request
/// takes effect once. An inactive session expires permanently, and its number is never reused.
/// </summary>
/// <param name="LastSession">The highest session number assigned.</param>
/// <param name="Sessions">The sessions that have not expired.</param>
internal sealed record DeclaredResults(long LastSession, ImmutableSortedDictionary<long, DeclaredSession> Sessions)
{
    /// <summary>The name of the item.</summary>
    public const string Item = "declared/results";

    public static DeclaredResults Empty { get; } = new(0, ImmutableSortedDictionary<long, DeclaredSession>.Empty);

    public static DeclaredResults Decode(byte[]? bytes)
    {
        if (bytes is null)
            return Empty;
        using var reader = new BinaryReader(new MemoryStream(bytes, writable: false), Encoding.UTF8);
        var last = reader.Read7BitEncodedInt64();
        var sessions = ImmutableSortedDictionary.CreateBuilder<long, DeclaredSession>();
        for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
        {
            var id = reader.Read7BitEncodedInt64();
            sessions.Add(id, DeclaredSession.Read(reader, id));
        }

        return new DeclaredResults(last, sessions.ToImmutable());
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write7BitEncodedInt64(LastSession);
        writer.Write7BitEncodedInt(Sessions.Count);
        foreach (var (id, session) in Sessions)
        {
            writer.Write7BitEncodedInt64(id);
            session.Write(writer);
        }

        writer.Flush();
        return bytes.ToArray();
    }
}
