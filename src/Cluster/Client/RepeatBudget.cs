namespace Cluster.Client;

/// <summary>
/// Limits the attempts that a client starts while an earlier attempt is still unanswered. Under overload they would only add work. After
/// a silo has died, they are answered first, and each such answer pays for two more. Thread-safe.
/// </summary>
internal sealed class RepeatBudget(TimeProvider time)
{
    public const int Max = 200;
    private const int PerSecond = 50;

    private readonly Lock _gate = new();
    private double _left = Max;
    private long _countedAt = time.GetTimestamp();

    public bool TryTake()
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            (_left, _countedAt) = (Math.Min(Max, _left + (time.GetElapsedTime(_countedAt, now).TotalSeconds * PerSecond)), now);
            if (_left < 1)
                return false;
            _left--;
            return true;
        }
    }

    /// <summary>Records that a later attempt was answered before an earlier one.</summary>
    public void Reward()
    {
        lock (_gate)
            _left += 2;
    }
}
