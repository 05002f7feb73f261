using Cluster.Client;
using Cluster.Messaging.Hosting;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;
using Cluster.Registers.Updating;
using Cluster.Transactions.Registers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Registers;

/// <summary>
/// Provides replicated registers: small named values that are stored on several silos' disks and are linearizable by default.
/// </summary>
public sealed partial class ClusterRegisters
{
    /// <summary>The maximum length of a name, in UTF-16 code units.</summary>
    public const int MaxNameLength = 512;

    /// <summary>The maximum size of a value after Orleans serializes it, in bytes: 64 KiB.</summary>
    public const int MaxValueBytes = 64 << 10;

    private static readonly Lazy<Serializer> Fallback = new(
        () => new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>());

    private readonly IGrainFactory _grains;
    private readonly TimeProvider _time;
    private readonly TimeSpan _timeout;
    private readonly Lazy<RegisterClient> _client;
    private readonly Lazy<Serializer> _serializer;

    internal ClusterRegisters(
        IGrainFactory grains, TimeProvider time, RegistersClientOptions options, Serializer? serializer,
        Func<ILocalRegisters?>? local = null,
        Links? links = null)
    {
        (_grains, _time, _timeout) = (grains, time, options.Timeout);
        _client = new Lazy<RegisterClient>(
            () => new RegisterClient(way => grains.GetGrain<IRegisterGateway>(way), time, options, local?.Invoke(), links));
        _serializer = serializer is null ? Fallback : new Lazy<Serializer>(serializer);
    }

    internal Serializer Serializer => _serializer.Value;

    internal RegisterUpdates Updates => LazyInitializer.EnsureInitialized(ref field, () => new RegisterUpdates(this));

    /// <summary>Creates a queue for work that consists of register operations.</summary>
    internal Admission CreateAdmission(int firstLimit) => new(firstLimit, maxLimit: 16_384, _timeout, _time);

    /// <summary>Gets a register by name. Does not contact the cluster. A register that was never written is absent.</summary>
    /// <param name="name">The name of the register, 1 to <see cref="MaxNameLength"/> characters.</param>
    /// <param name="durability">
    /// Where the replicas store the register. It is part of the register's identity, so use the same value everywhere.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The name is empty, longer than <see cref="MaxNameLength"/>, or reserved by the platform.
    /// </exception>
    /// <exception cref="ArgumentOutOfRangeException">The durability is not a defined value.</exception>
    public Register<T> Get<T>(string name, RegisterDurability durability = RegisterDurability.Durable) =>
        new(this, Checked(name), Checked(durability));

    /// <summary>Gets a counter that can increase and decrease.</summary>
    /// <inheritdoc cref="Get" path="/exception"/>
    public RegisterCounter Counter(string name) => new(this, Checked(name), ConvergentType.Counter);

    /// <summary>Gets a counter that can only increase.</summary>
    /// <inheritdoc cref="Get" path="/exception"/>
    public RegisterCounter GrowOnlyCounter(string name) => new(this, Checked(name), ConvergentType.GrowOnlyCounter);

    /// <summary>Gets a set whose replicas merge concurrent changes.</summary>
    /// <inheritdoc cref="Get" path="/exception"/>
    public RegisterSet<T> Set<T>(string name)
        where T : notnull => new(this, Checked(name));

    /// <summary>Gets a map whose replicas merge concurrent changes.</summary>
    /// <inheritdoc cref="Get" path="/exception"/>
    public RegisterMap<T> Map<T>(string name) => new(this, Checked(name));

    /// <summary>Gets a register that keeps the values of all concurrent writes.</summary>
    /// <inheritdoc cref="Get" path="/exception"/>
    public MultiValueRegister<T> MultiValue<T>(string name) => new(this, Checked(name));

    /// <summary>Recommends the weakest consistency levels that meet an application's needs.</summary>
    /// <exception cref="ArgumentException">
    /// No level meets all of the needs. A level that sees other clients' latest writes cannot work without a majority (Gilbert and Lynch,
    /// 2002).
    /// </exception>
    public static ConsistencyAdvice Advise(ConsistencyNeeds needs)
    {
        ArgumentNullException.ThrowIfNull(needs);
        var needsMajority = needs.ReadsBeforeItWrites || needs.SeesLatestWrite || needs.MaxAge is not null;
        if (needsMajority && needs.GoesOnWithoutMajority)
        {
            throw new ArgumentException(
                "No level guarantees fresh reads or bounded staleness without a majority: drop one of the two requirements. "
                    + "A counter, set or map whose replicas merge may work instead.",
                nameof(needs));
        }

        return needs switch
        {
            { ReadsBeforeItWrites: true } => new(
                ConsistencyKind.Strong, ConsistencyKind.Strong, null,
                    "Writes depend on earlier reads: use CompareAndSetAsync or UpdateAsync, which are strong."),
            { SeesLatestWrite: true } => new(ConsistencyKind.Strong, ConsistencyKind.Strong, null,
                "Only a linearizable read sees every write that was acknowledged before it began."),
            { MaxAge: { } age } when age == TimeSpan.Zero =>
                new(ConsistencyKind.Strong, ConsistencyKind.Strong, null, "Zero staleness requires a linearizable read."),
            { MaxAge: { } age, ReadsItsOwnWrites: true } => new(
                ConsistencyKind.Strong, ConsistencyKind.Strong, null,
                    $"A read bounded to {age} may miss the user's own last write; only a strong one gives both guarantees."),
            { MaxAge: { } age } => new(
                ConsistencyKind.BoundedStaleness, ConsistencyKind.Strong, age,
                    $"The age is bounded for strong writes, and most reads within {age} of each other cost no round trip between silos."),
            { ReadsItsOwnWrites: true } => new(ConsistencyKind.Session, ConsistencyKind.Session, null,
                "One replica is enough, if it has what the user's session has seen."),
            { MustNotLoseWrites: true } => new(
                ConsistencyKind.Eventual, ConsistencyKind.Eventual, null,
                    "One replica is enough; a write is on its disk before it is acknowledged. Replicas(read, write) puts it on more."),
            _ => new(ConsistencyKind.Weak, ConsistencyKind.Weak, null, "The memory of one replica meets all requirements."),
        };
    }

    /// <summary>
    /// Reads several registers of one type, with one message to each silo. Each register is read separately, so the result is not a
    /// snapshot.
    /// </summary>
    /// <returns>The value of each register, by name.</returns>
    /// <inheritdoc cref="Register{T}.ReadAsync" path="/exception"/>
    public async Task<IReadOnlyDictionary<string, RegisterValue<T>>> ReadManyAsync<T>(
        IEnumerable<string> names,
        ConsistencyLevel? level = null,
        RegisterDurability durability = RegisterDurability.Durable,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(names);
        Checked(durability);
        return await ReadEachAsync<T>([.. names.Select(Checked)], level, durability, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Writes several registers, with one message to each silo. This is not a transaction: if the call fails, some registers may have been
    /// written and others not.
    /// </summary>
    /// <returns>The new version of each register, by name.</returns>
    /// <inheritdoc cref="Register{T}.WriteAsync" path="/exception"/>
    public async Task<IReadOnlyDictionary<string, RegisterWrite>> WriteManyAsync<T>(
        IEnumerable<KeyValuePair<string, T>> values,
        ConsistencyLevel? level = null,
        TimeSpan? timeToLive = null,
        RegisterDurability durability = RegisterDurability.Durable,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(values);
        Checked(durability);
        var ops = values.ToDictionary(StringComparer.Ordinal)
            .Select(value => WriteOp(Checked(value.Key), durability, Bytes(value.Value), level, timeToLive)).ToList();
        if (TypedValue.HasGrown<T>())
        {
            var reads = ops.ConvertAll(op => ReadOp(op.Name, durability, level));
            foreach (var (read, reply) in reads.Zip(await SendAllAsync(reads, cancellationToken).ConfigureAwait(false)))
                TypedValue.CheckUpdate<T>(Serializer, Checked(reply, read, level).Value, read.Name);
        }

        var replies = await SendAllAsync(ops, cancellationToken).ConfigureAwait(false);
        return ops.Zip(replies, (op, reply) => KeyValuePair.Create(op.Name, Written(Checked(reply, op, level))))
            .ToDictionary(StringComparer.Ordinal);
    }

    internal static RegisterWrite Written(RegisterReply reply) => new(reply.Version, reply.Replica);

    /// <summary>Gets a platform register, which has a reserved name.</summary>
    internal Register<T> GetReserved<T>(string name) => new(this, name, RegisterDurability.Durable);

    /// <summary>Reads several platform registers at the strong level.</summary>
    internal Task<IReadOnlyDictionary<string, RegisterValue<T>>> ReadReservedAsync<T>(
        IReadOnlyCollection<string> names, CancellationToken cancellationToken) =>
            ReadEachAsync<T>(names, null, RegisterDurability.Durable, cancellationToken);

    internal static string Checked(string name)
    {
        CheckLength(name, "name of a register");
        ReservedNames.Refuse(name);
        return name;
    }

    /// <exception cref="ArgumentException">It is empty or longer than <see cref="MaxNameLength"/>.</exception>
    internal static string CheckLength(string name, string what)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return name.Length <= MaxNameLength
            ? name
            : throw new ArgumentException(
                $"The {what} may have at most {MaxNameLength} characters; this one has {name.Length}.", nameof(name));
    }

    private async Task<IReadOnlyDictionary<string, RegisterValue<T>>> ReadEachAsync<T>(
        IReadOnlyCollection<string> names, ConsistencyLevel? level, RegisterDurability durability, CancellationToken cancellationToken)
    {
        var ops = names.Distinct(StringComparer.Ordinal).Select(name => ReadOp(name, durability, level)).ToList();
        var replies = await SendAllAsync(ops, cancellationToken).ConfigureAwait(false);
        return ops.Zip(replies, (op, reply) => KeyValuePair.Create(op.Name, Value<T>(Checked(reply, op, level), level)))
            .ToDictionary(StringComparer.Ordinal);
    }

    private static RegisterDurability Checked(RegisterDurability durability) => Enum.IsDefined(durability)
        ? durability
        : throw new ArgumentOutOfRangeException(nameof(durability), durability, "A register must be Durable or Replicated.");

    /// <summary>Serializes a value to its stored form.</summary>
    internal byte[] Bytes<T>(T value)
    {
        if (typeof(T) == typeof(AnyValue))
            throw new ArgumentException($"{nameof(AnyValue)} is for reading; write the value as its actual type.", nameof(value));
        var bytes = TypedValue.Write(_serializer.Value, value);
        var length = TypedValue.LengthOf(bytes);
        return length <= MaxValueBytes
            ? bytes
            : throw new ArgumentException(
                $"The value of a register may have at most {MaxValueBytes:N0} bytes when it is serialized; this one has {length:N0}.",
                nameof(value));
    }

    internal RegisterValue<T> Value<T>(RegisterReply reply, ConsistencyLevel? level) => new()
    {
        Exists = reply.Value is not null,
        Value = reply.Value is null ? default : Value<T>(reply.Value),
        Version = reply.Version,
        Replica = reply.Replica,
        Level = level?.Kind ?? ConsistencyKind.Strong,
        Staleness = reply.Staleness,
        VersionsBehind = reply.VersionsBehind,
        Lease = LeaseMark.Of(reply.Value),
        ExpiresAt = reply.Value is null ? null : reply.Expiry,
    };

    internal static RegisterValue<T> Value<T>(T value, RegisterReply reply) => new()
    {
        Exists = true,
        Value = value,
        Version = reply.Version,
        Replica = reply.Replica,
        Level = ConsistencyKind.Strong,
        Staleness = TimeSpan.Zero,
        VersionsBehind = 0,
        ExpiresAt = reply.Expiry,
    };

    /// <exception cref="RegisterTypeException">
    /// It was written as a type that cannot be read as <typeparamref name="T"/> without changing it.
    /// </exception>
    internal T Value<T>(ReadOnlySpan<byte> bytes) =>
        typeof(T) == typeof(AnyValue)
            ? (T)(object)TypedValue.Describe(_serializer.Value, bytes)
            : TypedValue.Read<T>(_serializer.Value, bytes);

    /// <summary>Writes a user's value to a map or a multi-value register, unless that would erase a member of another build.</summary>
    internal async ValueTask PutAsync<T>(string name, ConvergentChange change, CancellationToken cancellationToken)
    {
        if (TypedValue.HasGrown<T>())
        {
            var current = await ReadAsync(name, new ConvergentChange(change.Type), cancellationToken).ConfigureAwait(false);
            foreach (var entry in current.Entries!.Where(entry => change.Key is null || entry.Key == change.Key))
                TypedValue.CheckUpdate<T>(Serializer, entry.Value, name);
        }

        await ChangeAsync(name, change, cancellationToken).ConfigureAwait(false);
    }

    internal async ValueTask ChangeAsync(string name, ConvergentChange change, CancellationToken cancellationToken) =>
        await SendAsync(
            Op(name, RegisterDurability.Durable, RegisterOpKind.Write, ConsistencyLevel.Eventual) with { Convergent = change },
            null,
            cancellationToken).ConfigureAwait(false);

    internal Task<RegisterReply> ReadAsync(string name, ConvergentChange what, CancellationToken cancellationToken) =>
        SendAsync(
            Op(name, RegisterDurability.Durable, RegisterOpKind.Read, ConsistencyLevel.Eventual) with { Convergent = what },
            null,
            cancellationToken);

    internal RegisterOp ReadOp(string name, RegisterDurability durability, ConsistencyLevel? level) =>
        Op(name, durability, RegisterOpKind.Read, level);

    internal RegisterOp WriteOp(string name, RegisterDurability durability, byte[]? value, ConsistencyLevel? level, TimeSpan? timeToLive) =>
        timeToLive is null || timeToLive > TimeSpan.Zero
            ? Op(name, durability, RegisterOpKind.Write, level) with
            {
                Value = value,
                TimeToLive = timeToLive,
                Replicas = level?.Write ?? 0,
            }
            : throw new ArgumentException($"A time to live must be positive; this one is {timeToLive}.", nameof(timeToLive));

    /// <summary>A compare-and-set; without a value it deletes.</summary>
    internal RegisterOp CompareOp(string name, RegisterDurability durability, RegisterVersion expected, byte[]? value, TimeSpan? lasts) =>
        WriteOp(name, durability, value, null, lasts) with { Kind = RegisterOpKind.CompareAndSet, Expected = expected };

    /// <summary>Runs a read. Returns null if it did not succeed in time and should be retried.</summary>
    internal async Task<RegisterReply?> TrySendAsync(RegisterOp op, CancellationToken cancellationToken)
    {
        var reply = await _client.Value.ExecuteAsync(op, cancellationToken).ConfigureAwait(false);
        return reply.Kind == RegisterReplyKind.Done ? reply : null;
    }

    internal async Task<RegisterReply> SendAsync(RegisterOp op, ConsistencyLevel? level, CancellationToken cancellationToken) =>
        JoinedRegisters.TryJoin(this, op, cancellationToken) is { } joined
            ? await joined.ConfigureAwait(false)
            : Checked(await _client.Value.ExecuteAsync(op, cancellationToken, isNewWork: true).ConfigureAwait(false), op, level);

    /// <summary>Runs a strong operation of a lease or of a started transaction, ahead of those that wait for their turn.</summary>
    internal async Task<RegisterReply> SendAheadAsync(RegisterOp op, CancellationToken cancellationToken) =>
        Checked(await _client.Value.ExecuteAsync(op, cancellationToken).ConfigureAwait(false), op, null);

    private Task<RegisterReply[]> SendAllAsync(List<RegisterOp> ops, CancellationToken cancellationToken) =>
        ops.Count > 0 && JoinedRegisters.TryJoin(this, ops[0], cancellationToken) is { } first
            ? Task.WhenAll(ops.Skip(1).Select(op => SendAsync(op, null, cancellationToken)).Prepend(first))
            : _client.Value.ExecuteAsync(ops, cancellationToken, isNewWork: true);

    /// <summary>Runs an operation and returns the reply without checking it for failure.</summary>
    internal Task<RegisterReply> ExecuteAsync(RegisterOp op, CancellationToken cancellationToken) =>
        _client.Value.ExecuteAsync(op, cancellationToken);

    /// <summary>Runs several operations, batched by silo.</summary>
    internal Task<RegisterReply[]> ExecuteAsync(IReadOnlyList<RegisterOp> ops, CancellationToken cancellationToken) =>
        _client.Value.ExecuteAsync(ops, cancellationToken);

    /// <summary>Creates a strong operation on a promise.</summary>
    internal RegisterOp PromiseOp(string name, RegisterOpKind kind, RegisterPromise promise) =>
        Op(name, RegisterDurability.Durable, kind, null) with { Promise = promise };

    private RegisterOp Op(string name, RegisterDurability durability, RegisterOpKind kind, ConsistencyLevel? level)
    {
        var token = level?.Token?.Token;
        return new RegisterOp
        {
            Id = _client.Value.NextId(),
            Name = name,
            Durability = durability,
            Kind = kind,
            Timeout = _client.Value.Timeout,
            Level = level?.Kind ?? ConsistencyKind.Strong,
            MaxAge = level?.MaxAge ?? default,
            MaxVersions = level?.MaxVersions,
            Floor = token?.Floor(SessionKey(name, durability)) ?? default,
            Newest = token?.Newest ?? default,
            Replicas = level?.Read ?? 0,
        };
    }

    /// <summary>The register's key in a session: its name, with a prefix where the name alone would be ambiguous.</summary>
    private static string SessionKey(string name, RegisterDurability durability) =>
        durability == RegisterDurability.Durable && name[0] != '\0'
            ? name
            : string.Concat("\0", durability == RegisterDurability.Durable ? "d" : "r", name);

    private static RegisterReply Checked(RegisterReply reply, RegisterOp op, ConsistencyLevel? level)
    {
        var name = op.Name;
        if (reply.Kind == RegisterReplyKind.Done)
            level?.Token?.Observe(SessionKey(name, op.Durability), reply.Seen ?? reply.Version);
        return reply.Kind switch
        {
            RegisterReplyKind.Done or RegisterReplyKind.Mismatch => reply,
            RegisterReplyKind.TooStale => throw new StaleReplicasException(
                $"No replica of register '{name}' that could be reached has what the session has seen. The operation had no effect."),
            RegisterReplyKind.ClockAhead => throw new ClusterException(
                $"The session has seen a time more than a minute ahead of the silo's clock: a clock of the cluster is wrong. "
                + $"Nothing was written to register '{name}'."),
            RegisterReplyKind.NoQuorum when ReferenceEquals(reply, RegisterReply.NotAdmitted) => throw new QuorumUnreachableException(
                $"Nothing happened to register '{name}'. {Admission.Explain("register operations")}", mayHaveTakenEffect: false),
            RegisterReplyKind.Denied => throw new AccessDeniedException(reply.Reason!),
            RegisterReplyKind.OverQuota => throw new RegisterQuotaException(
                $"Nothing was written to register '{name}'. {reply.Reason}"),
            RegisterReplyKind.NoQuorum when reply.Reason is { } reason => throw new QuorumUnreachableException(
                $"Register '{name}' is not served. {reason} The operation had no effect.", mayHaveTakenEffect: false),
            RegisterReplyKind.NoQuorum when op.IsWeak => throw new QuorumUnreachableException(
                $"Fewer replicas of register '{name}' than requested answered in time. The operation had no effect.",
                mayHaveTakenEffect: false),
            RegisterReplyKind.NoQuorum => throw new QuorumUnreachableException(
                $"No majority of the replicas of register '{name}' answered in time. The operation had no effect.",
                mayHaveTakenEffect: false),
            RegisterReplyKind.NoQuorumUnknown => throw new QuorumUnreachableException(
                $"No majority of the replicas of register '{name}' answered in time. "
                    + $"The write may have happened, or may still happen: read before you repeat it. {reply.Reason}".TrimEnd(),
                mayHaveTakenEffect: true),
            _ => throw new OutcomeUnknownException(
                $"The outcome of the write to register '{name}' is unknown: "
                + $"the silo that ran it was lost, or another writer intervened. Read before you repeat it."),
        };
    }
}
