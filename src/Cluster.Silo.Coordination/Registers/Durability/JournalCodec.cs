using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Durability;

/// <summary>
/// Encodes journal entries with their shard number. Kinds and layouts are part of the on-disk format, so new ones need new numbers.
/// </summary>
internal static class JournalCodec
{
    private enum Kind : byte
    {
        Stored = 1,
        Promised = 2,
        Accepted = 3,
        Chosen = 4,
        Installed = 5,
        Epoch = 6,
        Floor = 7,
        Sweep = 8,
        Forgotten = 9,
    }

    public static byte[] Encode(int shard, JournalEntry entry)
    {
        var writer = new ByteWriter();
        Encode(writer, shard, entry);
        return writer.Written.ToArray();
    }

    /// <summary>Appends an entry to the writer.</summary>
    public static void Encode(ByteWriter writer, int shard, JournalEntry entry)
    {
        writer.WriteCompact(shard);
        switch (entry)
        {
            case StoredEntry stored:
                Begin(writer, Kind.Stored, stored.Register);
                writer.Write(stored.Value);
                break;
            case PromisedEntry promised:
                Begin(writer, Kind.Promised, promised.Register);
                writer.Write(promised.Ballot);
                break;
            case AcceptedEntry accepted:
                Begin(writer, Kind.Accepted, accepted.Register);
                writer.Write(accepted.Proposal);
                break;
            case ChosenEntry chosen:
                Begin(writer, Kind.Chosen, chosen.Register);
                writer.Write(chosen.Version);
                break;
            case InstalledEntry installed:
                Begin(writer, Kind.Installed, installed.Register);
                installed.State.WriteTo(writer);
                break;
            case EpochEntry epoch:
                writer.Write((byte)Kind.Epoch);
                writer.WriteCompact(epoch.Epoch);
                writer.WriteCompact(epoch.Complete);
                break;
            case FloorEntry floor:
                writer.Write((byte)Kind.Floor);
                writer.WriteCompact(floor.Time);
                writer.WriteCompact(floor.Before);
                break;
            case SweepEntry sweep:
                writer.Write((byte)Kind.Sweep);
                writer.WriteCompact(sweep.Epoch);
                writer.WriteCompact(sweep.Floor);
                writer.WriteCompact(sweep.Before);
                break;
            case ForgottenEntry forgotten:
                Begin(writer, Kind.Forgotten, forgotten.Key);
                break;
            default:
                throw new ArgumentException($"There is no layout for the journal entry {entry.GetType().Name}.", nameof(entry));
        }
    }

    /// <exception cref="FormatException">The entry is malformed or has an unknown kind.</exception>
    public static (int Shard, JournalEntry Entry) Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var shard = reader.ReadCompactInt32();
        var kind = (Kind)reader.ReadByte();
        JournalEntry entry = kind switch
        {
            Kind.Stored => new StoredEntry(reader.ReadString(), reader.ReadVersioned()),
            Kind.Promised => new PromisedEntry(reader.ReadString(), reader.ReadBallot()),
            Kind.Accepted => new AcceptedEntry(reader.ReadString(), reader.ReadProposal()),
            Kind.Chosen => new ChosenEntry(reader.ReadString(), reader.ReadCarstamp()),
            Kind.Installed => new InstalledEntry(reader.ReadString(), PackedState.Read(ref reader)),
            Kind.Epoch => new EpochEntry(reader.ReadCompactInt64(), reader.ReadCompactInt64()),
            Kind.Floor => new FloorEntry(reader.ReadCompactInt64(), reader.ReadCompactInt64()),
            Kind.Sweep => new SweepEntry(reader.ReadCompactInt64(), reader.ReadCompactInt64(), reader.ReadCompactInt64()),
            Kind.Forgotten => new ForgottenEntry(reader.ReadString()),
            _ => throw new FormatException($"The journal entry has the kind {(byte)kind}, which this version does not know."),
        };
        return reader.IsAtEnd ? (shard, entry) : throw new FormatException("The journal entry has bytes after its end.");
    }

    /// <summary>Appends the log record for an entry of any kind to the writer.</summary>
    /// <returns>The stream of the log that it belongs to.</returns>
    public static byte EncodeRecord(ByteWriter writer, int shard, JournalEntry entry)
    {
        if (entry is not MergedEntry merged)
        {
            Encode(writer, shard, entry);
            return DurableReplicas.Stream;
        }

        writer.WriteBytes(ConvergentCodec.EncodeRecord(shard, merged.Key, merged.State));
        return DurableReplicas.ConvergentStream;
    }

    /// <inheritdoc cref="Decode" path="/exception"/>
    public static (int Shard, JournalEntry Entry) DecodeRecord(byte stream, ReadOnlySpan<byte> bytes)
    {
        if (stream == DurableReplicas.Stream)
            return Decode(bytes);
        var (shard, key, state) = ConvergentCodec.DecodeRecord(bytes);
        return (shard, new MergedEntry(key, state));
    }

    /// <summary>Reads the shard of a log record. Both streams begin with it.</summary>
    public static int ShardOf(ReadOnlySpan<byte> record) => new ByteReader(record).ReadCompactInt32();

    private static void Begin(ByteWriter writer, Kind kind, string register)
    {
        writer.Write((byte)kind);
        writer.Write(register);
    }
}
