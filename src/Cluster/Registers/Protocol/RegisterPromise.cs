using System.Globalization;

namespace Cluster.Registers.Protocol;

/// <summary>
/// Identifies one attempt at a transaction, whose changes are atomic. Each change is stored in its register as a promise (a prepared
/// write). One entry in the decision register derived from this ID decides them all.
/// </summary>
/// <param name="StartedAt">When the first attempt began, on the coordinator's clock. Clock skew affects only fairness.</param>
/// <param name="Coordinator">Identifies one coordinator instance. Never reused.</param>
/// <param name="Number">The transaction's number at its coordinator.</param>
/// <param name="Attempt">1 for the first.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterPromise")]
internal sealed record RegisterPromise(
    [property: Id(0)] long StartedAt, [property: Id(1)] long Coordinator, [property: Id(2)] long Number, [property: Id(3)] int Attempt)
{
    /// <summary>The register that records whether the transaction commits.</summary>
    public string DecisionRegister => DecisionRegisters.NameOf(this);

    /// <summary>
    /// Whether this promise has priority in a conflict. The order is total. Of two attempts at one transaction the later wins, since the
    /// earlier has ended.
    /// </summary>
    public bool IsOlderThan(RegisterPromise other) =>
        (StartedAt, Coordinator, Number, -Attempt).CompareTo((other.StartedAt, other.Coordinator, other.Number, -other.Attempt)) < 0;

    /// <summary>Parses the output of <see cref="ToString"/>. Returns null if the string is invalid.</summary>
    public static RegisterPromise? TryParse(string text)
    {
        var parts = text.Split('-');
        return parts.Length == 4
            && Hexadecimal(parts[0], out var startedAt)
            && Hexadecimal(parts[1], out var coordinator)
            && Hexadecimal(parts[2], out var number)
            && int.TryParse(parts[3], NumberStyles.None, CultureInfo.InvariantCulture, out var attempt)
            ? new RegisterPromise(startedAt, coordinator, number, attempt)
            : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{StartedAt:x}-{Coordinator:x}-{Number:x}-{Attempt}");

    private static bool Hexadecimal(string text, out long number) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
}
