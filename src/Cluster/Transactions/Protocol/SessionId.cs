namespace Cluster.Transactions.Protocol;

/// <summary>
/// A participant's ID for one transaction's work. IDs are never reused, because the epoch increases with each activation. A late message
/// therefore cannot revive a session that ended unprepared, and the participant needs no record of it.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.SessionId")]
internal readonly record struct SessionId([property: Id(0)] long Epoch, [property: Id(1)] long Number) : IComparable<SessionId>
{
    public int CompareTo(SessionId other) => Epoch == other.Epoch ? Number.CompareTo(other.Number) : Epoch.CompareTo(other.Epoch);

    public override string ToString() => $"{Epoch}:{Number}";

    public static bool operator <(SessionId left, SessionId right) => left.CompareTo(right) < 0;

    public static bool operator >(SessionId left, SessionId right) => left.CompareTo(right) > 0;

    public static bool operator <=(SessionId left, SessionId right) => left.CompareTo(right) <= 0;

    public static bool operator >=(SessionId left, SessionId right) => left.CompareTo(right) >= 0;
}
