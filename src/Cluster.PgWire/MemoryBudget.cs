namespace Cluster.PgWire;

/// <summary>Counts the memory that the statements and unread results of all connections hold.</summary>
internal sealed class MemoryBudget(long limit)
{
    private readonly Lock _gate = new();
    private long _used;

    /// <summary>Reserves bytes, or throws if they would exceed the limit.</summary>
    public void Take(long bytes)
    {
        lock (_gate)
        {
            _used += _used + bytes <= limit ? bytes : throw new PgException(
                SqlState.LimitExceeded,
                $"The statements and unread results of all connections would exceed {limit >> 20:N0} MiB. "
                + $"Select fewer rows, try again later, or raise {PostgresOptions.Section}:MemoryBytes.");
        }
    }

    /// <summary>Adjusts the count in either direction, ignoring the limit.</summary>
    public void Adjust(long bytes)
    {
        lock (_gate)
            _used += bytes;
    }
}
