using System.Runtime.CompilerServices;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;

namespace Cluster.Registers;

/// <summary>
/// A replicated register: one named value, stored on the disks of several silos. Instances are cheap to create and thread-safe, and all
/// instances with the same name are the same register.
/// </summary>
/// <remarks>
/// <para>An operation is linearizable unless it specifies another <see cref="ConsistencyLevel"/>: it takes effect for all clients at one
/// moment between its call and its return, regardless of crashes, pauses and partitions. An acknowledged write survives a simultaneous
/// crash of all silos, unless the register is kept in memory (<see cref="RegisterDurability.Replicated"/>).</para>
/// <para>A value can be of any type that Orleans serializes, up to <see cref="ClusterRegisters.MaxValueBytes"/>. It can be read as the type
/// that was written or as a compatible one: numbers convert if no information is lost, and classes are matched by the IDs of their
/// members.</para>
/// <para>An update or a compare-and-set throws <see cref="RegisterTypeException"/> if it would erase a member that only another build of
/// <typeparamref name="T"/> has. So does a write once this process has read such a value. See <see cref="RemovedMembersAttribute"/>.
/// </para>
/// </remarks>
/// <typeparam name="T">The type of the value.</typeparam>
/// <example><code>
/// var limit = cluster.Registers.Get&lt;int&gt;("orders/limit");
/// await limit.WriteAsync(100);
/// var raised = await limit.UpdateAsync(now => now.Value + 10);
/// var cheap = await limit.ReadAsync(ConsistencyLevel.BoundedStaleness(TimeSpan.FromSeconds(1)));
/// </code></example>
public sealed class Register<T>
{
    private readonly ClusterRegisters _registers;

    /// <summary>The last content that this instance read or wrote, if another build may have added members to it.</summary>
    private Content? _seen;

    internal Register(ClusterRegisters registers, string name, RegisterDurability durability) =>
        (_registers, Name, Durability) = (registers, name, durability);

    /// <summary>Gets the name of the register.</summary>
    public string Name { get; }

    /// <summary>Gets where the replicas store the register.</summary>
    public RegisterDurability Durability { get; }

    private bool MayGrow => TypedValue.MayGrow<T>(_registers.Serializer) && !ReservedNames.Has(Name);

    internal byte[] Bytes(T value) => _registers.Bytes(value);

    internal ClusterRegisters Registers => _registers;

    /// <summary>Reads the value.</summary>
    /// <param name="level">The consistency level. Defaults to <see cref="ConsistencyLevel.Strong"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="QuorumUnreachableException">Too few replicas replied in time.</exception>
    /// <exception cref="StaleReplicasException">No reachable replica has caught up with the session.</exception>
    /// <exception cref="RegisterTypeException">The stored value cannot be read as <typeparamref name="T"/> without changing it.</exception>
    public async ValueTask<RegisterValue<T>> ReadAsync(ConsistencyLevel? level = null, CancellationToken cancellationToken = default)
    {
        var reply = await _registers.SendAsync(_registers.ReadOp(Name, Durability, level), level, cancellationToken).ConfigureAwait(false);
        return Remembered(reply, level);
    }

    /// <summary>Writes a value, replacing the current one.</summary>
    /// <param name="value">The value to write.</param>
    /// <param name="level">The consistency level. Defaults to <see cref="ConsistencyLevel.Strong"/>.</param>
    /// <param name="timeToLive">
    /// How long the value lasts. By default it never expires. The silo that serves a read checks expiry against its own clock, so the
    /// silos' clocks must agree to within the precision that you need.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="QuorumUnreachableException">
    /// Too few replicas replied in time. <c>MayHaveTakenEffect</c> indicates whether the write may have happened.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">
    /// The silo that handled the write was lost. The write may have taken effect, may still do so, or may never do so.
    /// </exception>
    /// <exception cref="RegisterQuotaException">The register would grow, and a silo has reached its quota.</exception>
    /// <exception cref="OperationCanceledException">The call was canceled. The write may have taken effect, or may still do so.</exception>
    /// <exception cref="ArgumentException">The value is too large, or the time to live is not positive.</exception>
    public async ValueTask<RegisterWrite> WriteAsync(
        T value, ConsistencyLevel? level = null, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
    {
        var op = _registers.WriteOp(Name, Durability, _registers.Bytes(value), level, timeToLive);
        if (TypedValue.HasGrown<T>())
            CheckUpdate(await ReadContentAsync(level, cancellationToken).ConfigureAwait(false));

        var reply = await _registers.SendAsync(op, level, cancellationToken).ConfigureAwait(false);
        _seen = MayGrow ? new(reply.Version, null) : null;
        return new RegisterWrite(reply.Version, reply.Replica);
    }

    /// <summary>Writes a value if the register still has the expected version. Always strong.</summary>
    /// <param name="expectedVersion">
    /// A version from a strong read or write. <see cref="RegisterVersion.None"/> matches any absent register: never written, deleted or
    /// expired.
    /// </param>
    /// <param name="value">The value to write.</param>
    /// <param name="timeToLive">How long the value lasts. See <see cref="WriteAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public ValueTask<CompareAndSetResult<T>> CompareAndSetAsync(
        RegisterVersion expectedVersion, T value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default) =>
            ReplaceAsync(expectedVersion, value, timeToLive, mayErase: false, cancellationToken);

    /// <summary>A compare-and-set that may be allowed to erase the members of another build.</summary>
    internal async ValueTask<CompareAndSetResult<T>> ReplaceAsync(
        RegisterVersion expectedVersion, T value, TimeSpan? timeToLive, bool mayErase, CancellationToken cancellationToken)
    {
        var bytes = _registers.Bytes(value);

        // The description of a saga's record would be larger than most records, and the silos know their own type.
        if (Name.StartsWith(ReservedNames.Sagas, StringComparison.Ordinal))
            bytes = bytes[..TypedValue.LengthOf(bytes)];
        var replacesValue = expectedVersion != RegisterVersion.None && expectedVersion.IsStrong;
        if (replacesValue && !mayErase && MayGrow)
        {
            // The version may come from another instance or process, as an ETag does. Then only a read shows what it holds.
            var replaced = _seen is { } seen && seen.Version == expectedVersion
                ? seen
                : await ReadContentAsync(null, cancellationToken).ConfigureAwait(false);
            if (replaced.Version == expectedVersion)
                CheckUpdate(replaced);
        }

        var reply = await CompareAsync(expectedVersion, bytes, timeToLive, cancellationToken).ConfigureAwait(false);
        if (reply.Kind == RegisterReplyKind.Mismatch)
            return Mismatch(reply);

        _seen = MayGrow ? new(reply.Version, null) : null;
        return new(true, ClusterRegisters.Value(value, reply));
    }

    /// <summary>Deletes the register if it still has the expected version. Always strong.</summary>
    /// <param name="expectedVersion">A version from a strong read or write.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the register was deleted, and its current content.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public async ValueTask<CompareAndSetResult<T>> CompareAndDeleteAsync(
        RegisterVersion expectedVersion, CancellationToken cancellationToken = default)
    {
        var reply = await CompareAsync(expectedVersion, null, null, cancellationToken).ConfigureAwait(false);
        return reply.Kind == RegisterReplyKind.Mismatch ? Mismatch(reply) : new(true, _registers.Value<T>(reply, null));
    }

    /// <summary>Reads the value, computes a new one and writes it. Retries if another caller wrote in between. Always strong.</summary>
    /// <param name="change">
    /// Computes the new value from the current one. It may be called more than once, and at first with an outdated value. Only the result
    /// or the exception of the last call counts.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The register's content after the update.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public async ValueTask<RegisterValue<T>> UpdateAsync(Func<RegisterValue<T>, T> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        T value = default!;
        var reply = await _registers.Updates.RunAsync(Name, Durability, new(Apply, cancellationToken)).ConfigureAwait(false);
        _seen = MayGrow ? new(reply.Version, null) : null;
        return ClusterRegisters.Value(value, reply);

        byte[] Apply(RegisterReply current)
        {
            var now = _registers.Value<T>(current, null);
            if (now.Exists && MayGrow)
                CheckUpdate(new(current.Version, current.Value));

            return _registers.Bytes(value = change(now));
        }
    }

    /// <summary>Deletes the register, which makes it absent. A deletion is a write and has its own version.</summary>
    /// <inheritdoc cref="WriteAsync"/>
    public async ValueTask<RegisterWrite> DeleteAsync(ConsistencyLevel? level = null, CancellationToken cancellationToken = default)
    {
        var reply = await _registers.SendAsync(_registers.WriteOp(Name, Durability, null, level, null), level, cancellationToken)
            .ConfigureAwait(false);
        return new RegisterWrite(reply.Version, reply.Replica);
    }

    /// <summary>Returns the register's current value, then its value after each change, using strong reads.</summary>
    /// <remarks>
    /// <para>Values arrive in version order, and the latest value always arrives. Rapid changes may be merged into the last of them. Lease
    /// renewals are not reported.</para>
    /// <para>If a silo fails, the watch resumes on another silo from the last reported version, and retries indefinitely. An in-memory
    /// register that is lost with a majority of its replicas is reported as absent, at <see cref="RegisterVersion.None"/>.</para>
    /// </remarks>
    /// <param name="after">A version from an earlier watch. If specified, the watch starts with the first newer value.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    public async IAsyncEnumerable<RegisterValue<T>> WatchAsync(
        RegisterVersion? after = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var reply in WatchRepliesAsync(after, cancellationToken).ConfigureAwait(false))
            yield return _registers.Value<T>(reply, null);
    }

    /// <summary>Returns the changes without deserializing their values.</summary>
    internal async IAsyncEnumerable<RegisterReply> WatchRepliesAsync(
        RegisterVersion? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var known = after;
        RegisterReply? before = null;
        while (true)
        {
            // The silo waits until the version differs from the last one seen, which may be older than the caller's starting version.
            var op = _registers.ReadOp(Name, Durability, null);
            op = (before?.Version ?? after) is { } version ? op with { Kind = RegisterOpKind.Watch, Expected = version } : op;
            var reply = await _registers.TrySendAsync(op, cancellationToken).ConfigureAwait(false);
            if (reply is null)
                continue;

            // A strong read returns an older version only if the register was lost, as when an in-memory one loses its majority.
            var isNew = known is null || reply.Version > known || reply.Version < before?.Version;
            var isNews = isNew && (before is null || IsChange(before, reply));
            (known, before) = (isNew ? reply.Version : known, reply);
            if (isNews)
                yield return reply;
        }
    }

    /// <summary>Filters out the new versions of lease renewals, and of sweeps of absent registers, which have a step of 0.</summary>
    internal static bool IsChange(RegisterReply before, RegisterReply after) => before.Value is null
        ? after.Value is not null || after.Version.Step > 0
        : !LeaseMark.IsRenewal(before.Value, after.Value);

    private RegisterValue<T> Remembered(RegisterReply reply, ConsistencyLevel? level)
    {
        var read = _registers.Value<T>(reply, level);
        _seen = read.Exists && MayGrow ? new(reply.Version, reply.Value) : null;
        return read;
    }

    private async Task<Content> ReadContentAsync(ConsistencyLevel? level, CancellationToken cancellationToken)
    {
        var reply = await _registers.SendAsync(_registers.ReadOp(Name, Durability, level), level, cancellationToken).ConfigureAwait(false);
        return new(reply.Version, reply.Value);
    }

    private void CheckUpdate(Content replaced) => TypedValue.CheckUpdate<T>(_registers.Serializer, replaced.Value, Name);

    private Task<RegisterReply> CompareAsync(
        RegisterVersion expectedVersion, byte[]? value, TimeSpan? timeToLive, CancellationToken cancellationToken)
    {
        if (!expectedVersion.IsStrong)
        {
            throw new ArgumentException(
                "A compare-and-set is strong and expects the version of a strong read or write; this one is from a weaker write.",
                nameof(expectedVersion));
        }

        return _registers.SendAsync(_registers.CompareOp(Name, Durability, expectedVersion, value, timeToLive), null, cancellationToken);
    }

    private CompareAndSetResult<T> Mismatch(RegisterReply reply)
    {
        try
        {
            return new CompareAndSetResult<T>(false, Remembered(reply, null));
        }
        catch (RegisterTypeException exception)
        {
            throw new RegisterTypeException(
                $"Nothing was written, since the register has another version, {reply.Version}. {exception.Message}", exception);
        }
    }

    /// <summary>A version and its stored value. The value is null if this build wrote it.</summary>
    private sealed record Content(RegisterVersion Version, byte[]? Value);
}
