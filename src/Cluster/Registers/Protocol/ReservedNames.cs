namespace Cluster.Registers.Protocol;

/// <summary>The register names reserved for the platform. Users can neither access nor list these registers.</summary>
internal static class ReservedNames
{
    /// <summary>Registers of grains that take part in transactions; the grain's name follows.</summary>
    public const string Participants = "cluster/transactions/participant/";

    /// <summary>Registers of sagas; the saga's identity follows.</summary>
    public const string Sagas = "cluster/sagas/";

    /// <summary>Registers that list sagas.</summary>
    public const string SagaIndex = "cluster/saga-index/";

    /// <summary>The list of schedules, and with a name after it each schedule. Users may have registers under any new prefix.</summary>
    public const string Schedules = SagaIndex + "schedules/";

    /// <summary>The list of outbox handlers and their silos.</summary>
    public const string Subscriptions = SagaIndex + "subscriptions";

    /// <summary>What <see cref="Sagas"/> and <see cref="SagaIndex"/> begin with.</summary>
    public const string AllOfSagas = "cluster/saga";

    /// <summary>Registers with the records of lock shards; the shard's number follows.</summary>
    public const string Locks = "cluster/lock-shards/";

    /// <summary>Registers of the dashboard's sessions that have been signed out; the session's ID follows.</summary>
    public const string SignOuts = "$signed-out/";

    private static readonly string[] OfSilos = [Participants, Sagas, SagaIndex, Locks];

    private static readonly string[] All =
        [DecisionRegisters.Prefix, DecisionRegisters.FencePrefix, DecisionRegisters.OutboxPrefix, SignOuts, .. OfSilos];

    /// <summary>Whether a register is the platform's.</summary>
    public static bool Has(ReadOnlySpan<char> name) => PrefixOf(name) is not null;

    /// <summary>The reserved prefix that a name begins with; null for a user's register.</summary>
    public static string? PrefixOf(ReadOnlySpan<char> name) => FindPrefix(name, All);

    /// <summary>Whether only silos may change the register. The client library also changes the other reserved registers.</summary>
    public static bool IsOfSilos(ReadOnlySpan<char> name) => FindPrefix(name, OfSilos) is not null;

    /// <exception cref="ArgumentException">The register is the platform's.</exception>
    public static void Refuse(string name)
    {
        if (Has(name))
        {
            throw new ArgumentException(
                $"Register '{name}' belongs to the platform itself, as do all whose names begin with "
                + $"{string.Join(", ", All.Select(prefix => $"'{prefix}'"))}. Choose another name.");
        }
    }

    private static string? FindPrefix(ReadOnlySpan<char> name, string[] prefixes)
    {
        foreach (var prefix in prefixes)
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal))
                return prefix;
        }

        return null;
    }
}
