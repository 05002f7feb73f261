using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Repair;

namespace Cluster.Silo.Registers.Protocol;

/// <remarks>
/// A sweep removes deleted and expired registers, see <see cref="ReplicaConfiguration.Sweeping"/>. All members begin its epoch with the
/// same registers, so each removes the same ones by itself, before it answers any request of that epoch.
/// </remarks>
internal sealed partial class RegisterReplica
{
    private SweepEntry _sweep = SweepEntry.None;
    private bool _knowsConfiguration;

    /// <summary>The value of any register that this replica does not hold: absent, at a version above all removed ones.</summary>
    public Versioned Floor => _table.Blank.Current;

    /// <summary>
    /// Whether weaker values from non-members may be merged now. During a sweep, only one member would receive them, and the others would
    /// reject them afterward.
    /// </summary>
    public bool AcceptsFormerMembers => IsServing && _sweep.Epoch == 0;

    /// <summary>About how much memory the registers take, of all types.</summary>
    public long Bytes => _table.Bytes + Weak.Bytes;

    /// <summary>The parts of <see cref="Bytes"/> that sagas and transactional states take.</summary>
    public (long Sagas, long States) PlatformBytes => (_table.SagaBytes, _table.StateBytes);

    /// <summary>The part of <see cref="Bytes"/> that is deleted or has a time to live.</summary>
    public long DeletedOrExpiringBytes => _table.DeletedOrExpiringBytes + Weak.DeletedOrExpiringBytes;

    /// <summary>Estimates how much memory a sweep would free. Scans every register.</summary>
    /// <param name="before">See <see cref="ReplicaConfiguration.SweepBefore"/>.</param>
    public long GarbageBytes(long before)
    {
        var bytes = 0L;
        foreach (var (register, state) in _table.All)
        {
            if (IsGarbage(state.Latest, before))
                bytes += RegisterTable.SizeOf(register, state.Latest.Value.Length);
        }

        return bytes + WeakGarbage(before).Sum(held => WeakStore.SizeOf(held.Key, held.Value));
    }

    /// <summary>Applies the newest configuration that the silo knows.</summary>
    /// <returns>The epoch that this replica is complete for.</returns>
    public ReplicaResult<long> Notice(string name, ReplicaConfiguration configuration)
    {
        // A sweep under way raises the origin when it fetches the weaker values, which it may have done before a restart.
        if (configuration is not { IsActive: false, SweepBefore: not null } || !_knowsConfiguration)
            Weak.Raise(configuration.Origin);
        _knowsConfiguration = true;
        if (configuration is { IsActive: true, SweepBefore: not null } && !configuration.Members.Any(member => member.Name == name))
            Release(configuration);
        else
            SweepIfActivated(configuration.IsActive ? configuration.Epoch : configuration.SourceEpoch);
        return Respond(CompleteEpoch, 0);
    }

    private static bool IsGarbage(ValueView value, long before) =>
        value.IsBlank || Garbage.IsOver(value.Value, value.MadeAt, before);

    /// <summary>Excludes weaker deletions of strong values, because removing one would expose the strong value again.</summary>
    private IEnumerable<(string Key, LastWriterWins Value)> WeakGarbage(long before) =>
        Weak.Values.Where(held => Garbage.IsOver(held.Value, before) && !Weak.HasStrong(held.Key));

    /// <summary>Runs the sweep of an epoch that is known to be activated. A sweep interrupted by a crash runs again.</summary>
    private void SweepIfActivated(long epoch)
    {
        if (_sweep is not { Epoch: > 0 } sweep || sweep.Epoch != epoch || CompleteEpoch != epoch)
            return;
        SetFloor(new FloorEntry(sweep.Floor, Math.Max(sweep.Before, Floor.Author.Number)));
        var affected = _table.All.Where(held => held.State.Open is not null || IsGarbage(held.State.Current, sweep.Before)).ToList();
        foreach (var (register, state) in affected)
        {
            // Every member has accepted the open proposal, so it is chosen.
            if (state.Open is { } open)
                Change(new ChosenEntry(register, open.Result.Version));
            if (IsGarbage(state.Latest, sweep.Before))
                Change(new InstalledEntry(register, RegisterState.Initial));
        }

        Forget(WeakGarbage(sweep.Before), sweep.Floor);
        Change(SweepEntry.None);
    }

    /// <summary>Drops the values of a former member that missed the sweep. No replica will request or accept them again.</summary>
    private void Release(ReplicaConfiguration configuration)
    {
        if (Epoch > configuration.Epoch || Bytes == 0)
            return;
        Change(new EpochEntry(configuration.Epoch, 0));
        foreach (var register in _table.Names.ToList())
            Change(new InstalledEntry(register, RegisterState.Initial));
        Forget(Weak.Values, configuration.Origin);
        SetFloor(FloorEntry.None);
    }

    private void Forget(IEnumerable<(string Key, LastWriterWins Value)> values, long below)
    {
        var forgotten = values.Where(held => held.Value.Version.Over.Time < below).ToList();
        foreach (var (key, _) in forgotten)
            Change(new ForgottenEntry(key));

        // Replayed over a snapshot with a later floor, the values that follow these in the log would be refused, and so be lost.
        if (forgotten.Count > 0)
            Change(FloorEntry.Of(Floor));
    }

    private void SetFloor(FloorEntry floor)
    {
        if (floor.Value == Floor)
            return;

        // If logged after the floor, a weaker value would be mistaken for a late copy of a removed one.
        foreach (var (key, state) in Weak.Unwritten.Where(delta => delta.Value.Value is not null).ToList())
            Change(new MergedEntry(key, state));
        Change(floor);
    }
}
