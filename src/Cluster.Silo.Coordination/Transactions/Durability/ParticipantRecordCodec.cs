using System.Buffers.Binary;
using System.Text;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Durability;

/// <summary>
/// Encodes a participant's record: the layout number, a flag for undecided promises, the stamp, and then the contents. This layout is part
/// of the on-disk format.
/// </summary>
internal static class ParticipantRecordCodec
{
    private const byte Layout = 2;

    /// <summary>
    /// The older layout, which lacks <c>IsAcknowledged</c> for commits, and <c>HasAllWriters</c> and <c>Dependencies</c> for promises.
    /// </summary>
    private const byte LayoutBefore = 1;

    /// <summary>The number under which 0.2.0 to 0.5.0 stored <see cref="Layout"/> if a record had a <see cref="Loan.Mark"/>.</summary>
    private const byte LayoutWithLoans = 3;
    private const int FlagsAt = 1;
    private const int OwnerAt = 10;
    private const byte HasPromisesFlag = 1;

    [ThreadStatic]
    private static ByteWriter? _writer;

    /// <summary>Whether a record has undecided promises. Reads only the header.</summary>
    public static bool HasPromises(ReadOnlySpan<byte> bytes) =>
        bytes.Length > FlagsAt && bytes[0] is Layout or LayoutBefore or LayoutWithLoans && (bytes[FlagsAt] & HasPromisesFlag) != 0;

    /// <summary>Reads from the header which activation wrote a record. Returns 0 if the input is too short.</summary>
    public static long OwnerOf(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= OwnerAt + sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(bytes[OwnerAt..]) : 0;

    public static byte[] Encode(ParticipantRecord record)
    {
        var writer = _writer ??= new ByteWriter();
        writer.Clear();
        writer.Write(Layout);
        writer.Write(record.Prepared.IsEmpty ? (byte)0 : HasPromisesFlag);
        writer.Write(record.Stamp.Epoch);
        writer.Write(record.Stamp.Owner);
        writer.Write(record.Stamp.Write);
        Write(writer, record.ForgottenThrough);
        writer.WriteCompact(record.Items.Count);
        foreach (var (name, item) in record.Items)
        {
            writer.Write(name);
            Write(writer, item.Version);
            WriteValue(writer, item.Value);
        }

        writer.WriteCompact(record.Prepared.Count);
        foreach (var (_, prepared) in record.Prepared)
        {
            Write(writer, prepared.Transaction);
            Write(writer, prepared.Session);
            writer.Write((byte)prepared.Rule);
            Write(writer, prepared.Writers);
            writer.WriteCompact(prepared.Writes.Count);
            foreach (var (item, value) in prepared.Writes)
            {
                writer.Write(item);
                WriteValue(writer, value);
            }

            writer.Write(prepared.HasAllWriters);
            writer.WriteCompact(prepared.Dependencies.Count);
            foreach (var before in prepared.Dependencies)
                Write(writer, before);
        }

        writer.WriteCompact(record.Committed.Count);
        foreach (var (_, committed) in record.Committed)
        {
            Write(writer, committed.Transaction);
            Write(writer, committed.Session);
            Write(writer, committed.Writers);
            writer.Write(committed.IsAcknowledged);
        }

        return writer.Written.ToArray();
    }

    public static RecordStamp DecodeStamp(byte[] bytes)
    {
        using var reader = Open(bytes, out _);
        return ReadStamp(reader);
    }

    public static ParticipantRecord Decode(byte[] bytes)
    {
        using var reader = Open(bytes, out var layout);
        var stamp = ReadStamp(reader);
        var forgotten = ReadSession(reader);
        var items = default(ArrayMap<string, CommittedItem>);
        for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
        {
            var name = reader.ReadString();
            var version = ReadSession(reader);
            items = items.With(name, new CommittedItem(ReadValue(reader), version));
        }

        var promises = default(ArrayMap<SessionId, PreparedTransaction>);
        for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
        {
            var (transaction, session, rule, writers) =
                (ReadTransaction(reader), ReadSession(reader), (DecisionRule)reader.ReadByte(), ReadWriters(reader));
            var writes = default(ArrayMap<string, byte[]?>);
            for (var written = reader.Read7BitEncodedInt(); written > 0; written--)
                writes = writes.With(reader.ReadString(), ReadValue(reader));
            promises = promises.With(session, new PreparedTransaction(
                transaction, session, rule, writers, writes, layout == LayoutBefore || reader.ReadBoolean(), layout == LayoutBefore
                    ? []
                    : ReadSessions(reader)));
        }

        var commits = default(ArrayMap<SessionId, CommittedTransaction>);
        for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
        {
            var (transaction, session, writers) = (ReadTransaction(reader), ReadSession(reader), ReadWriters(reader));
            commits = commits.With(
                session, new CommittedTransaction(transaction, session, writers, layout != LayoutBefore && reader.ReadBoolean()));
        }

        return new ParticipantRecord
        {
            Stamp = stamp,
            Items = items,
            Prepared = promises,
            Committed = commits,
            ForgottenThrough = forgotten,
        };
    }

    private static BinaryReader Open(byte[] bytes, out byte layout)
    {
        var reader = new BinaryReader(new MemoryStream(bytes, writable: false), Encoding.UTF8);
        layout = reader.ReadByte();
        if (layout is not (Layout or LayoutBefore or LayoutWithLoans))
            throw new FormatException($"A participant's record has layout {layout}, which this version does not know.");
        reader.ReadByte();
        return reader;
    }

    private static RecordStamp ReadStamp(BinaryReader reader) => new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64());

    private static void Write(ByteWriter writer, SessionId session)
    {
        writer.WriteCompact(session.Epoch);
        writer.WriteCompact(session.Number);
    }

    private static SessionId ReadSession(BinaryReader reader) => new(reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64());

    private static SessionId[] ReadSessions(BinaryReader reader)
    {
        var sessions = new SessionId[reader.Read7BitEncodedInt()];
        for (var index = 0; index < sessions.Length; index++)
            sessions[index] = ReadSession(reader);
        return sessions;
    }

    private static void Write(ByteWriter writer, TransactionId transaction)
    {
        writer.Write(transaction.StartedAt);
        writer.Write(transaction.Coordinator);
        writer.WriteCompact(transaction.Number);
        writer.WriteCompact(transaction.Attempt);
    }

    private static TransactionId ReadTransaction(BinaryReader reader) =>
        new(reader.ReadInt64(), reader.ReadInt64(), reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt());

    private static void Write(ByteWriter writer, IReadOnlyList<ParticipantSession> writers)
    {
        writer.WriteCompact(writers.Count);
        for (var index = 0; index < writers.Count; index++)
        {
            var (participant, session) = writers[index];
            writer.Write(participant);
            Write(writer, session);
        }
    }

    private static ParticipantSession[] ReadWriters(BinaryReader reader)
    {
        var writers = new ParticipantSession[reader.Read7BitEncodedInt()];
        for (var index = 0; index < writers.Length; index++)
            writers[index] = new ParticipantSession(reader.ReadString(), ReadSession(reader));
        return writers;
    }

    public static void WriteValue(ByteWriter writer, byte[]? value)
    {
        writer.WriteCompact((value?.Length ?? -1) + 1);
        writer.WriteBytes(value);
    }

    public static byte[]? ReadValue(BinaryReader reader)
    {
        var length = reader.Read7BitEncodedInt() - 1;
        return length < 0 ? null : reader.ReadBytes(length);
    }
}
