using System.Buffers.Binary;
using Cluster.Backup;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage;

namespace Cluster.Silo.Backup;

/// <summary>
/// The records of a <see cref="BackupFile"/>. Each has a length prefix, and a zero length marks the end. Kinds and layouts are part of the
/// file format: a new one needs a new number and a higher <see cref="BackupFile.Format"/>.
/// </summary>
internal abstract record BackupContent
{
    private enum Kind : byte
    {
        Floor = 1,
        Register = 2,
        Convergent = 3,
        Row = 4,
        LockShard = 5,
        Catalog = 6,
        TableCopy = 7,
        InlineMark = 8,
        Reminders = 9,
    }

    /// <summary>Whether a register holds user data, as opposed to the bookkeeping that even an idle cluster writes.</summary>
    public static bool IsData(string name, byte[]? value) =>
        (!ReservedNames.Has(name) || name.StartsWith(ReservedNames.Participants, StringComparison.Ordinal)
            || IsSagaOrSchedule(name))
        && RegisterContent.Of(new Versioned(default, default, value)) is not { Stored: null, Pending: null };

    private static bool IsSagaOrSchedule(string name) => name.StartsWith(ReservedNames.Sagas, StringComparison.Ordinal)
        || (name.StartsWith(ReservedNames.Schedules, StringComparison.Ordinal) && name != ReservedNames.Schedules);

    /// <summary>Whether a row holds user data. In format 1, the platform's own rows have no owner.</summary>
    public static bool IsData(GrainRow row) => row.Payload is not null && (row.State, row.Owner?.Split('/')[0]) is not
        (("locks", "lockshard" or null or "") or ("registers", null or "") or ("scaling", "scaling")
            or (_, "cluster-registers" or "registers-mark" or "saga-archive"));

    /// <summary>Whether a state is a counter, set or map. One that was never added to looks absent and is not replicated.</summary>
    public static bool IsSpreadByComparison(ConvergentState state) => state.Value is null && state.Digest != ConvergentState.Empty.Digest;

    /// <summary>The records of a file whose checksum was verified.</summary>
    public static IEnumerable<BackupContent> ReadAll(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, 1 << 16);
        foreach (var content in Read(file))
            yield return content;
    }

    /// <summary>The records of the tables, which directly follow the first record.</summary>
    public static IEnumerable<BackupContent> ReadTables(Stream file) =>
        Read(file).Skip(1).TakeWhile(next => next is Catalog or TableCopy or InlineMark);

    private static IEnumerable<BackupContent> Read(Stream file)
    {
        file.Position = BackupFile.HeadBytes;
        var head = new byte[sizeof(int)];
        while (true)
        {
            file.ReadExactly(head);
            var record = new byte[BinaryPrimitives.ReadInt32LittleEndian(head)];
            if (record.Length == 0)
                yield break;
            file.ReadExactly(record);
            yield return Decode(record);
        }
    }

    public abstract void Encode(ByteWriter writer);

    private static BackupContent Decode(byte[] record)
    {
        var reader = new ByteReader(record);
        switch ((Kind)reader.ReadByte())
        {
            case Kind.Floor:
                return new Floor(reader.ReadInt64(), reader.ReadInt64());
            case Kind.Register:
                return new Register(reader.ReadString(), reader.ReadBytes());
            case Kind.Convergent:
                var (shard, key, state) = ConvergentCodec.DecodeRecord(record.AsSpan(1));
                return new Convergent(shard, key, state);
            case Kind.Row:
                return new Row(new GrainRow(
                    reader.ReadString(),
                    reader.ReadBoolean() ? reader.ReadString() : null,
                    reader.ReadCompactInt32(),
                    reader.ReadCompactInt32(),
                    reader.ReadInt64(),
                    reader.ReadInt64(),
                    reader.ReadString(),
                    reader.ReadBytes()));
            case Kind.LockShard:
                return new LockShard(reader.ReadCompactInt32(), reader.ReadString());
            case Kind.Catalog:
                return new Catalog(reader.ReadString());
            case Kind.TableCopy:
                return new TableCopy(
                    reader.ReadString(), reader.ReadString(), reader.ReadInt64(), reader.ReadString(), reader.ReadBoolean());
            case Kind.InlineMark:
                return new InlineMark();
            case Kind.Reminders:
                var entries = new ReminderEntry[reader.ReadCompactInt32()];
                for (var i = 0; i < entries.Length; i++)
                {
                    entries[i] = new()
                    {
                        GrainId = GrainId.Parse(reader.ReadString(), null),
                        ReminderName = reader.ReadString(),
                        StartAt = new(reader.ReadInt64(), DateTimeKind.Utc),
                        Period = new(reader.ReadInt64()),
                    };
                }

                return new Reminders(entries);
            default:
                throw new ClusterException($"The backup has a record of kind {record[0]}, which this version does not know.");
        }
    }

    /// <summary>The first record.</summary>
    /// <param name="Time">No version in the backup has a later time.</param>
    /// <param name="FirstEpoch">When the map of its registers was founded, in milliseconds; 0 or 1 for maps of 0.1.0.</param>
    public sealed record Floor(long Time, long FirstEpoch) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.Floor);
            writer.Write(Time);
            writer.Write(FirstEpoch);
        }
    }

    /// <summary>A strong register, with its value as replicas store it. The version is omitted, because a restore assigns one.</summary>
    public sealed record Register(string Name, byte[]? Value) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.Register);
            writer.Write(Name);
            writer.Write(Value);
        }
    }

    /// <summary>A counter, set or map, or a weaker write that overrides its register's strong value.</summary>
    public sealed record Convergent(int Shard, string Key, ConvergentState State) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.Convergent);
            writer.WriteBytes(ConvergentCodec.EncodeRecord(Shard, Key, State));
        }
    }

    /// <summary>A row of grain storage.</summary>
    public sealed record Row(GrainRow Value) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.Row);
            writer.Write(Value.State);
            writer.Write(Value.Owner is not null);
            if (Value.Owner is { } owner)
                writer.Write(owner);
            writer.WriteCompact(Value.TypeHash);
            writer.WriteCompact(Value.IdHash);
            writer.Write(Value.N0);
            writer.Write(Value.N1);
            writer.Write(Value.Extension);
            writer.Write(Value.Payload);
        }
    }

    /// <summary>A copy of a lock shard's record, from its row or its register.</summary>
    public sealed record LockShard(int Shard, string Json) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.LockShard);
            writer.WriteCompact(Shard);
            writer.Write(Json);
        }
    }

    /// <summary>The catalog of a backup with tables. A restore may change the tables' locations in it.</summary>
    public sealed record Catalog(string Json) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.Catalog);
            writer.Write(Json);
        }
    }

    /// <summary>A file of a table, and its name in <see cref="TableCopies"/>. A data file of an earlier version is not needed.</summary>
    public sealed record TableCopy(string Location, string Path, long Length, string Name, bool IsNeeded) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.TableCopy);
            writer.Write(Location);
            writer.Write(Path);
            writer.Write(Length);
            writer.Write(Name);
            writer.Write(IsNeeded);
        }
    }

    /// <summary>Says that the backup has <see cref="InlineCopies"/>.</summary>
    public sealed record InlineMark : BackupContent
    {
        public override void Encode(ByteWriter writer) => writer.Write((byte)Kind.InlineMark);
    }

    /// <summary>All reminders. Without this record, a restore keeps those of the cluster.</summary>
    public sealed record Reminders(IReadOnlyList<ReminderEntry> Entries) : BackupContent
    {
        public override void Encode(ByteWriter writer)
        {
            writer.Write((byte)Kind.Reminders);
            writer.WriteCompact(Entries.Count);
            foreach (var entry in Entries)
            {
                writer.Write(entry.GrainId.ToString());
                writer.Write(entry.ReminderName);
                writer.Write(entry.StartAt.Ticks);
                writer.Write(entry.Period.Ticks);
            }
        }
    }
}
