using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Transactions.Registers;

/// <summary>A request to a register's home.</summary>
internal sealed record RegisterCallMessage(long Id, string Register, RegisterCallKind Kind)
{
    public byte[]? Value { get; init; }

    /// <summary>The expected version, or null to accept any.</summary>
    public Carstamp? Expected { get; init; }

    public RegisterPromise? Promise { get; init; }

    public bool IsKept { get; init; }
}

/// <summary>A home's response.</summary>
/// <param name="Id">The request's ID.</param>
/// <param name="Answer">The outcome.</param>
/// <param name="Version">The register's version.</param>
/// <param name="Value">The register's value.</param>
/// <param name="Decision">The decision in effect, for a decision register.</param>
internal sealed record RegisterAnswerMessage(long Id, RegisterAnswer Answer, Carstamp Version, byte[]? Value, bool? Decision = null);
