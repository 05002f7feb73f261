namespace Cluster.TestKit.Histories;

/// <summary>One register operation, as its client saw it. Values are integers, and 0 means an absent register.</summary>
/// <param name="Client">The caller's number.</param>
/// <param name="Register">The register's name.</param>
/// <param name="Kind">The type of operation.</param>
/// <param name="Argument">The value to write, unique within the history.</param>
/// <param name="Expected">The value that a compare-and-set expected.</param>
/// <param name="Observed">The value that a read, swap or compare-and-set found, or null if unknown.</param>
/// <param name="Start">The time of the call.</param>
/// <param name="End">The time of the response, or null if the operation may take effect at any later time, or never.</param>
internal sealed record RegisterEvent(
    int Client, string Register, RegisterEvent.Operation Kind, long Argument, long Expected, long? Observed, long Start, long? End)
{
    public enum Operation
    {
        Read,
        Write,

        /// <summary>Writes and returns the previous value.</summary>
        Swap,

        /// <summary>Writes if the register holds the expected value, and returns the previous value.</summary>
        CompareAndSet,
    }

    /// <summary>
    /// Applies this operation to <paramref name="value"/>. Returns the new value, or null if it observed a different one.
    /// </summary>
    public long? Apply(long value)
    {
        if (Observed is not null && Observed != value)
            return null;
        return Kind switch
        {
            Operation.Read => value,
            Operation.CompareAndSet => value == Expected ? Argument : value,
            _ => Argument,
        };
    }

    public override string ToString() =>
        $"client {Client} {Kind}({Argument}{(Kind == Operation.CompareAndSet ? $" over {Expected}" : "")}) => "
        + $"{Observed?.ToString() ?? "?"} in [{Start}, {End?.ToString() ?? "?"}]";
}
