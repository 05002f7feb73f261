namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// The mark that an item holds while it is lent. Its value is then in the home's record (<see cref="BatchLoans"/>). One transaction writes
/// the mark and the home's record, so the value is always in exactly one place.
/// </summary>
internal static class Loan
{
    /// <summary>No serialized value starts with 0xFF. The mark is part of the on-disk format.</summary>
    public static byte[] Mark { get; } = [0xFF, .. "lent"u8];

    public static bool IsMark(byte[]? value) => value.AsSpan().SequenceEqual(Mark);
}
