using System.Globalization;
using System.Security.Cryptography;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;

namespace Cluster.Registers;

/// <summary>
/// A lease that the caller renews, register by register. Its whole state is its <see cref="Id"/>, so any process can continue it. A
/// program that keeps running uses <see cref="RegisterLease"/>, which renews itself.
/// </summary>
/// <remarks>Each call is strong, and safe to repeat when its outcome is unknown. Safe for use by many threads at once.</remarks>
public sealed class ManualLease
{
    /// <summary>The last hexadecimal digits of an id are the duration in milliseconds.</summary>
    private const int DurationDigits = 6;

    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    private readonly ClusterRegisters _registers;

    internal ManualLease(ClusterRegisters registers, TimeSpan duration)
    {
        if (duration < Shortest || duration > Longest)
            throw new ArgumentException($"A lease lasts from 1 s to 1 hour; this one would last {duration}.", nameof(duration));
        var milliseconds = (int)duration.TotalMilliseconds;
        var random = RandomNumberGenerator.GetHexString(LeaseMark.IdLength - DurationDigits, lowercase: true);
        (_registers, Duration) = (registers, TimeSpan.FromMilliseconds(milliseconds));
        Id = random + milliseconds.ToString("x6", CultureInfo.InvariantCulture);
    }

    internal ManualLease(ClusterRegisters registers, string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        (_registers, Id) = (registers, id);
        if (id.Length == LeaseMark.IdLength && id.All(char.IsAsciiHexDigitLower))
            Duration = TimeSpan.FromMilliseconds(Convert.ToInt32(id[^DurationDigits..], 16));
        if (Duration < Shortest || Duration > Longest)
            throw new ArgumentException($"'{id}' is not the id of a lease. Use the id that the lease got when it was created.", nameof(id));
    }

    /// <summary>Identifies the lease. It is no secret: every reader of its registers sees it.</summary>
    public string Id { get; }

    /// <summary>How long a register lasts after it was written or renewed.</summary>
    public TimeSpan Duration { get; }

    /// <summary>Writes a value that ends with the lease, over whatever is there. Another lease that had the register loses it.</summary>
    /// <exception cref="QuorumUnreachableException">Not enough replicas answered in time.</exception>
    /// <exception cref="OutcomeUnknownException">The change may have happened, may still happen, or never will.</exception>
    /// <exception cref="ArgumentException">The name is not valid, or the value is too large.</exception>
    public async Task WriteAsync<T>(string name, T value, CancellationToken cancellationToken = default) =>
        await PutAsync(name, value, _ => true, cancellationToken).ConfigureAwait(false);

    /// <summary>Writes a value that ends with the lease, if the register is absent or this lease has it already.</summary>
    /// <returns>False when another value is there; nothing was written.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public Task<bool> TryWriteAsync<T>(string name, T value, CancellationToken cancellationToken = default) =>
        PutAsync(name, value, found => found is null || Owns(found), cancellationToken);

    /// <summary>Makes a register last for another <see cref="Duration"/>. It gets a new version, which watches do not report.</summary>
    /// <returns>False when the register has expired, or was overwritten or deleted; nothing was written.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public Task<bool> RenewAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(name, Owns, found => found, cancellationToken);

    /// <summary>Deletes a register if this lease still has it.</summary>
    /// <returns>False when the register is absent or holds another value, which stays.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(name, Owns, _ => null, cancellationToken);

    /// <summary>Changes the value of a register if this lease still has it.</summary>
    internal Task<bool> ReplaceAsync<T>(string name, T value, CancellationToken cancellationToken) =>
        PutAsync(name, value, Owns, cancellationToken);

    private bool Owns(byte[]? found) => LeaseMark.Of(found) == Id;

    private Task<bool> PutAsync<T>(string name, T value, Predicate<byte[]?> mayChange, CancellationToken cancellationToken)
    {
        var marked = LeaseMark.Add(_registers.Bytes(value), Id);
        return ChangeAsync(name, mayChange, _ => marked, cancellationToken);
    }

    /// <summary>Always by compare-and-set: a change that a silo carries out late finds another version, and harms no successor.</summary>
    private async Task<bool> ChangeAsync(
        string name, Predicate<byte[]?> mayChange, Func<byte[]?, byte[]?> next, CancellationToken cancellationToken)
    {
        var op = _registers.ReadOp(ClusterRegisters.Checked(name), RegisterDurability.Durable, null);
        var found = await _registers.SendAsync(op, null, cancellationToken).ConfigureAwait(false);
        while (mayChange(found.Value))
        {
            var expected = found.Value is null ? RegisterVersion.None : found.Version;
            op = _registers.CompareOp(name, RegisterDurability.Durable, expected, next(found.Value), Duration);
            found = await _registers.SendAsync(op, null, cancellationToken).ConfigureAwait(false);
            if (found.Kind == RegisterReplyKind.Done)
                return true;
        }

        return false;
    }
}
