using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>A barrier's stored state. Each operation returns a new record, or the same instance if nothing changes.</summary>
internal sealed record BarrierRecord
{
    /// <summary>The required number of participants, set by the first one to join.</summary>
    public int Participants { get; init; }

    /// <summary>Increases when all participants have signaled, and on a reset.</summary>
    public long Phase { get; init; }

    public IReadOnlyList<BarrierMember> Members { get; init; } = [];

    /// <summary>Describes which participant was lost in which phase. Null if the barrier is intact.</summary>
    public string? Broken { get; init; }

    public (BarrierRecord Changed, BarrierNews Result) Join(Guid id, string client, int participants)
    {
        if (Has(id))
            return (this, StatusFor(id));
        if (Members.Count == 0)
            return Joined(this with { Participants = participants, Broken = null }, id, client);
        if (Broken is not null)
            return (this, new BarrierNews(BarrierStanding.Broken, Phase, Broken));
        if (participants != Participants)
            return (this, Refused($"it has {Participants} participants, not {participants}. All participants must agree on the number"));
        return Members.Count < Participants
            ? Joined(this, id, client)
            : (this, Refused($"all its {Participants} participants have already joined"));
    }

    public (BarrierRecord Changed, BarrierNews Result) Signal(Guid id, long phase, long attempt)
    {
        var isRepeatedOrWithdrawn = Members.Any(m => m.Id == id && (m.HasReached || attempt <= m.Withdrawn));
        if (!IsAwaited(id, phase) || isRepeatedOrWithdrawn)
            return (this, StatusFor(id));
        var signalled = With(id, member => member with { HasReached = true });
        if (signalled.Members.Count == Participants && signalled.Members.All(m => m.HasReached))
            signalled = signalled with { Phase = Phase + 1, Members = [.. signalled.Members.Select(m => m with { HasReached = false })] };
        return (signalled, signalled.StatusFor(id));
    }

    public (BarrierRecord Changed, BarrierNews Result) Withdraw(Guid id, long phase, long attempt) =>
        IsAwaited(id, phase) && Members.Any(m => m.Id == id && attempt > m.Withdrawn)
            ? (With(id, member => member with { HasReached = false, Withdrawn = attempt }), StatusFor(id))
            : (this, StatusFor(id));

    public (BarrierRecord Changed, bool Result) Leave(Guid id) => Has(id) ? (Without(id), true) : (this, false);

    /// <summary>Removes a participant that disappeared without leaving. This breaks the barrier if others remain.</summary>
    public (BarrierRecord Changed, bool Result) Lost(Guid id)
    {
        if (Members.FirstOrDefault(m => m.Id == id) is not { } lost)
            return (this, false);
        var rest = Without(id);
        return (
            rest with { Broken = rest.Members.Count == 0 ? null : Broken ?? $"a participant in {lost.Client} was lost in phase {Phase}" },
            true);
    }

    public (BarrierRecord Changed, bool Result) Reset() =>
        Members.Count == 0 ? (this, false) : (this with { Members = [], Broken = null, Phase = Phase + 1 }, true);

    public BarrierNews StatusFor(Guid id)
    {
        if (Broken is not null)
            return new BarrierNews(BarrierStanding.Broken, Phase, Broken);
        return Has(id)
            ? new BarrierNews(BarrierStanding.Intact, Phase)
            : new BarrierNews(
                BarrierStanding.Broken, Phase, "this participant is no longer part of it: it was declared lost, or the barrier was reset");
    }

    private bool Has(Guid id) => Members.Any(m => m.Id == id);

    private bool IsAwaited(Guid id, long phase) => Broken is null && phase == Phase && Has(id);

    private BarrierRecord With(Guid id, Func<BarrierMember, BarrierMember> change) =>
        this with { Members = [.. Members.Select(m => m.Id == id ? change(m) : m)] };

    private BarrierRecord Without(Guid id) => this with { Members = [.. Members.Where(m => m.Id != id)] };

    private BarrierNews Refused(string why) => new(BarrierStanding.Refused, Phase, why);

    private static (BarrierRecord Changed, BarrierNews Result) Joined(BarrierRecord barrier, Guid id, string client)
    {
        var joined = barrier with { Members = [.. barrier.Members, new BarrierMember(id, client, false)] };
        return (joined, joined.StatusFor(id));
    }
}
