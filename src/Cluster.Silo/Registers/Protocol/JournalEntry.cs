using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// A change of a replica's state. State is only ever changed by applying entries, so that replaying them rebuilds it. Replaying the last of
/// them once more over the result changes nothing, so a snapshot may be taken while entries are being made.
/// </summary>
internal abstract record JournalEntry;

/// <summary>A decided value became current.</summary>
internal sealed record StoredEntry(string Register, Versioned Value) : JournalEntry;

/// <summary>A ballot was promised.</summary>
internal sealed record PromisedEntry(string Register, Ballot Ballot) : JournalEntry;

/// <summary>A proposal was accepted.</summary>
internal sealed record AcceptedEntry(string Register, Proposal Proposal) : JournalEntry;

/// <summary>The accepted proposal for this version was chosen and became current.</summary>
internal sealed record ChosenEntry(string Register, Carstamp Version) : JournalEntry;

/// <summary>The state that a quorum of the last configuration gave for a register; the initial state removes it.</summary>
internal sealed record InstalledEntry(string Register, RegisterState State) : JournalEntry;

/// <summary>
/// The replica refuses epochs before <paramref name="Epoch"/>; its registers are complete as of <paramref name="Complete"/>.
/// </summary>
internal sealed record EpochEntry(long Epoch, long Complete) : JournalEntry;

/// <summary>A weaker value, counter, set or map was merged into a register of the <see cref="Repair.WeakStore"/>.</summary>
internal sealed record MergedEntry(string Key, ConvergentState State) : JournalEntry;

/// <summary>A weaker value was removed.</summary>
internal sealed record ForgottenEntry(string Key) : JournalEntry;

/// <summary>Registers that the replica does not hold are absent at the version (<paramref name="Time"/>, 0, 0).</summary>
/// <param name="Time">Above that of every version that was removed.</param>
/// <param name="Before">Above the <see cref="OperationId.Number"/> of every change that was removed.</param>
internal sealed record FloorEntry(long Time, long Before) : JournalEntry
{
    public static FloorEntry None { get; } = new(0, 0);

    public Versioned Value => new(new Carstamp(Time, 0, 0), new OperationId(0, Before), null);

    public static FloorEntry Of(Versioned floor) => new(floor.Version.Time, floor.Author.Number);
}

/// <summary>The sweep that the replica owes if an epoch is activated.</summary>
/// <param name="Epoch">The epoch; 0 when no sweep is owed.</param>
/// <param name="Floor">The time of the floor afterwards.</param>
/// <param name="Before">See <see cref="ReplicaConfiguration.SweepBefore"/>.</param>
internal sealed record SweepEntry(long Epoch, long Floor, long Before) : JournalEntry
{
    public static SweepEntry None { get; } = new(0, 0, 0);
}
