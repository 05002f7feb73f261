using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Layout;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// A change to a replica's state. State changes only through entries, so replaying them rebuilds it. Replaying a suffix of the journal over
/// the result has no effect, so a snapshot can be taken while entries are appended.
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

/// <summary>A register's state as transferred from a quorum of the previous configuration. The initial state removes it.</summary>
internal sealed record InstalledEntry(string Register, PackedState State) : JournalEntry
{
    public InstalledEntry(string register, RegisterState state)
        : this(register, new PackedState(state))
    {
    }
}

/// <summary>
/// The replica refuses epochs before <paramref name="Epoch"/>; its registers are complete as of <paramref name="Complete"/>.
/// </summary>
internal sealed record EpochEntry(long Epoch, long Complete) : JournalEntry;

/// <summary>A weaker value, counter, set or map was merged into a register of the <see cref="Repair.WeakStore"/>.</summary>
internal sealed record MergedEntry(string Key, ConvergentState State) : JournalEntry;

/// <summary>A weaker value was removed.</summary>
internal sealed record ForgottenEntry(string Key) : JournalEntry;

/// <summary>Registers that the replica does not hold are absent at the version (<paramref name="Time"/>, 0, 0).</summary>
/// <param name="Time">Greater than the time of every removed version.</param>
/// <param name="Before">Greater than the <see cref="OperationId.Number"/> of every removed change.</param>
internal sealed record FloorEntry(long Time, long Before) : JournalEntry
{
    public static FloorEntry None { get; } = new(0, 0);

    public Versioned Value => new(new Carstamp(Time, 0, 0), new OperationId(0, Before), null);

    public static FloorEntry Of(Versioned floor) => new(floor.Version.Time, floor.Author.Number);
}

/// <summary>The sweep that the replica must run if the epoch is activated.</summary>
/// <param name="Epoch">The epoch; 0 if no sweep is pending.</param>
/// <param name="Floor">The time of the floor afterwards.</param>
/// <param name="Before">See <see cref="ReplicaConfiguration.SweepBefore"/>.</param>
internal sealed record SweepEntry(long Epoch, long Floor, long Before) : JournalEntry
{
    public static SweepEntry None { get; } = new(0, 0, 0);
}
