using System.Globalization;
using System.Security.Cryptography;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;

namespace Cluster.Registers;

/// <summary>
/// A lease that the caller renews explicitly, one register at a time. Its only state is its <see cref="Id"/>, so any process can continue
/// it. Long-running programs should use <see cref="RegisterLease"/>, which renews automatically.
/// </summary>
/// <remarks>Every call is strong, and is safe to retry when its outcome is unknown. This class is thread-safe.</remarks>
public sealed class ManualLease
{
    /// <summary>The last hexadecimal digits of an id are the duration in milliseconds.</summary>
    private const int DurationDigits = 6;

    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromHours(1);

    private readonly ClusterRegisters _registers;

    internal ManualLease(ClusterRegisters registers, TimeSpan duration)
    {
        if (duration < MinDuration || duration > MaxDuration)
            throw new ArgumentException($"A lease must last from 1 s to 1 hour; this one would last {duration}.", nameof(duration));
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
        if (Duration < MinDuration || Duration > MaxDuration)
            throw new ArgumentException($"'{id}' is not the id of a lease. Use the id that the lease got when it was created.", nameof(id));
    }

    /// <summary>Gets the ID of the lease. The ID is not a secret: every reader of the lease's registers can see it.</summary>
    public string Id { get; }

    /// <summary>Gets how long a register lasts after it is written or renewed.</summary>
    public TimeSpan Duration { get; }

    /// <summary>
    /// Writes a value that expires with the lease, replacing any current value. If another lease held the register, that lease loses it.
    /// </summary>
    /// <exception cref="QuorumUnreachableException">Too few replicas replied in time.</exception>
    /// <exception cref="OutcomeUnknownException">The change may have taken effect, may still do so, or may never do so.</exception>
    /// <exception cref="ArgumentException">The name is invalid, or the value is too large.</exception>
    public async Task WriteAsync<T>(string name, T value, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ManualLease));
        await PutAsync(name, value, _ => true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Writes a value that expires with the lease, if the register is absent or this lease already holds it.</summary>
    /// <returns>False if the register holds another value, in which case nothing is written.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public Task<bool> TryWriteAsync<T>(string name, T value, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ManualLease));
        return PutAsync(name, value, found => found is null || Owns(found), cancellationToken);
    }

    /// <summary>
    /// Renews a register for another <see cref="Duration"/>. The register gets a new version, which watches do not report.
    /// </summary>
    /// <returns>False if the register has expired or was overwritten or deleted, in which case nothing is written.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public Task<bool> RenewAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(name, Owns, found => found, cancellationToken);

    /// <summary>Deletes a register if this lease still holds it.</summary>
    /// <returns>False if the register is absent or holds another value, which is left unchanged.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ManualLease));
        return ChangeAsync(name, Owns, _ => null, cancellationToken);
    }

    /// <summary>Changes the value of a register if this lease still has it.</summary>
    internal Task<bool> ReplaceAsync<T>(string name, T value, CancellationToken cancellationToken) =>
        PutAsync(name, value, Owns, cancellationToken);

    /// <summary>Deletes a register when the lease ends. Like the release of a lock, that is independent of any transaction.</summary>
    internal Task ReleaseAsync(string name) => ChangeAsync(name, Owns, _ => null, CancellationToken.None);

    private bool Owns(byte[]? found) => LeaseMark.Of(found) == Id;

    private Task<bool> PutAsync<T>(string name, T value, Predicate<byte[]?> mayChange, CancellationToken cancellationToken)
    {
        var marked = LeaseMark.Add(_registers.Bytes(value), Id);
        return ChangeAsync(name, mayChange, _ => marked, cancellationToken);
    }

    /// <summary>Always uses compare-and-set, so that a delayed change cannot overwrite a later holder's value.</summary>
    private async Task<bool> ChangeAsync(
        string name, Predicate<byte[]?> mayChange, Func<byte[]?, byte[]?> next, CancellationToken cancellationToken)
    {
        var op = _registers.ReadOp(ClusterRegisters.Checked(name), RegisterDurability.Durable, null);
        var found = await _registers.SendAheadAsync(op, cancellationToken).ConfigureAwait(false);
        while (mayChange(found.Value))
        {
            var expected = found.Value is null ? RegisterVersion.None : found.Version;
            op = _registers.CompareOp(name, RegisterDurability.Durable, expected, next(found.Value), Duration);
            found = await _registers.SendAheadAsync(op, cancellationToken).ConfigureAwait(false);
            if (found.Kind == RegisterReplyKind.Done)
                return true;
        }

        return false;
    }
}
