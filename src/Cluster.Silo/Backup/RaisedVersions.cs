using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Transactions.Durability;

namespace Cluster.Silo.Backup;

/// <summary>Gives restored values versions above all earlier ones, including the versions that are stored inside values.</summary>
/// <param name="floor">Later than the time of every earlier version.</param>
internal sealed class RaisedVersions(long floor)
{
    /// <summary>Leaves room below it for the value before a promise.</summary>
    private Carstamp Version => new(floor, 0, 2);

    public Versioned Of(BackupContent.Register register)
    {
        var content = RegisterContent.Of(new Versioned(default, default, register.Value)) with { Version = Version.Plus(-1) };
        var value = content.Pending is { } pending ? content.With(pending.Promise, pending.After) : content.Stored;
        var isParticipant = register.Name.StartsWith(ReservedNames.Participants, StringComparison.Ordinal);
        return new Versioned(Version, default, isParticipant ? OfParticipant(value) : value);
    }

    /// <summary>Rebases a weaker write so that it still overrides its register's strong value.</summary>
    public ConvergentState Of(ConvergentState state) =>
        state.Value is { } weak ? ConvergentState.Of(weak with { Version = weak.Version with { Over = Version } }) : state;

    /// <summary>The epoch of a record is part of the versions of its transactional states.</summary>
    private byte[]? OfParticipant(byte[]? stored)
    {
        if (StoredValue.Unwrap(stored, default) is not { } bytes)
            return null;
        var record = ParticipantRecordCodec.Decode(bytes);
        return StoredValue.Wrap(ParticipantRecordCodec.Encode(record with { Stamp = record.Stamp with { Epoch = floor } }), ends: null);
    }
}
