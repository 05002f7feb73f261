using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;

namespace Cluster.Silo.Backup;

/// <summary>One replica of a shard at the moment of a cut.</summary>
/// <param name="Registers">Its strong registers.</param>
/// <param name="Convergent">Its weaker writes and convergent types, as records of the log.</param>
/// <param name="Floor">The time of the version that it reports for a register that it does not hold.</param>
internal sealed record FrozenShard(
    IEnumerable<KeyValuePair<string, RegisterState>> Registers, IReadOnlyList<LogRecord> Convergent, long Floor);

/// <summary>The merged content of a shard's replicas, as readers would see it if only these replicas had survived a crash.</summary>
internal sealed class ShardContent
{
    private readonly Dictionary<string, RegisterState> _strong = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ConvergentState> _convergent = new(StringComparer.Ordinal);

    /// <summary>The value of each register. Absent registers are omitted unless a weaker write overrides them.</summary>
    public IEnumerable<(string Name, Versioned Value)> Registers => _strong.Keys
        .Union(Convergent.Where(state => state.State.Value is not null).Select(state => state.Key[1..]), StringComparer.Ordinal)
        .Select(name => (Name: name, Value: Strong(name)))
        .Where(register => register.Value.Value is not null || _convergent.ContainsKey(ConvergentShard.ValuePrefix + register.Name));

    /// <summary>Counters, sets, maps, and the weaker writes that no strong write has superseded.</summary>
    public IEnumerable<(string Key, ConvergentState State)> Convergent => _convergent
        .Where(state => state.Value.Value is not { } weak || weak.Version.Over >= Strong(state.Key[1..]).Version)
        .Select(state => (state.Key, state.Value));

    /// <summary>An open proposal may have been chosen, and a reader would finish it.</summary>
    public static Versioned Newest(RegisterState state) => state.Open?.Result ?? state.Current;

    public static byte[] Encode(FrozenShard replica)
    {
        var writer = new ByteWriter();
        writer.Write(replica.Floor);
        writer.WriteCompact(replica.Convergent.Count);
        foreach (var record in replica.Convergent)
            writer.Write(record.Payload.ToArray());
        foreach (var (name, state) in replica.Registers)
        {
            writer.Write(name);
            writer.Write(state);
        }

        return writer.Written.ToArray();
    }

    /// <summary>Merges replicas that were serialized by <see cref="Encode"/>.</summary>
    public static ShardContent Merge(IReadOnlyList<ReadOnlyMemory<byte>> replicas)
    {
        var content = new ShardContent();
        var floor = replicas.Select(replica => new ByteReader(replica.Span).ReadInt64()).DefaultIfEmpty().Max();
        foreach (var replica in replicas)
            content.Add(new ByteReader(replica.Span), floor);
        return content;
    }

    private void Add(ByteReader reader, long highestFloor)
    {
        // The replica with the highest floor has every live value below it. An older replica would resurrect removed values.
        var from = reader.ReadInt64() < highestFloor ? highestFloor : 0;
        for (var left = reader.ReadCompactInt32(); left > 0; left--)
        {
            var (_, key, state) = ConvergentCodec.DecodeRecord(reader.ReadBytes());
            if (state.Value is not { } weak || weak.Version.Over.Time >= from)
                _convergent[key] = _convergent.TryGetValue(key, out var known) ? known.Merge(state) : state;
        }

        while (!reader.IsAtEnd)
        {
            var (name, state) = (reader.ReadString(), reader.ReadState());
            if (Newest(state).Version.Time >= from)
                _strong[name] = _strong.TryGetValue(name, out var known) ? RegisterState.Merge([known, state]) : state;
        }
    }

    private Versioned Strong(string name) => _strong.TryGetValue(name, out var state) ? Newest(state) : Versioned.Nothing;
}
