using Cluster.Registers.Typing;
using Orleans.Serialization;

namespace Cluster.Sagas;

/// <summary>The context of one attempt of a step, including the saga's state.</summary>
/// <typeparam name="TState">The type of the saga's state.</typeparam>
public sealed class SagaStep<TState> : SagaStep
    where TState : class
{
    private readonly Serializer _serializer;
    private readonly List<Func<TState, TState>> _updates = [];
    private readonly List<(string Name, object Message)> _messages = [];

    internal SagaStep(SagaStepIdentity identity, int attempt, IServiceProvider services, Serializer serializer, byte[] data)
        : base(identity, attempt, services)
    {
        _serializer = serializer;
        State = TypedValue.Read<TState>(serializer, data);
    }

    /// <summary>
    /// Gets the state as of the start of the attempt, with this attempt's updates applied. Changing the object directly has no effect: use
    /// <see cref="Update"/>.
    /// </summary>
    public TState State { get; private set; }

    /// <summary>
    /// Changes the saga's state if this attempt succeeds. The new state is stored atomically with the completion of the step. Updates from
    /// parallel steps are applied in sequence, each to the result of the previous one.
    /// </summary>
    /// <param name="change">Computes the new state from the current one. May be called more than once.</param>
    public void Update(Func<TState, TState> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        State = change(State);
        _updates.Add(change);
    }

    /// <summary>
    /// Sends a message if this attempt succeeds. The message is stored atomically with the completion of the step, and is then delivered to
    /// the silo's <see cref="IOutboxHandler{TMessage}"/> until the handler succeeds. It is delivered even if the saga later rolls back.
    /// </summary>
    /// <param name="name">A name that is unique among this step's messages. It becomes part of the message's key.</param>
    /// <param name="message">The message. Orleans must be able to serialize it.</param>
    /// <exception cref="ArgumentException">The step has already sent a message with this name.</exception>
    public void Send<TMessage>(string name, TMessage message)
        where TMessage : class
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(message);
        if (_messages.Any(sent => sent.Name == name))
            throw new ArgumentException($"The step '{Name}' has already sent a message named '{name}'.", nameof(name));
        _messages.Add((name, message));
    }

    internal StepEnd End() => new(
        _updates.Count == 0 ? static data => data : Apply,
        [.. _messages.Select(sent => ($"{IdempotencyKey}/{sent.Name}", TypedValue.Write(_serializer, sent.Message)))]);

    private byte[] Apply(byte[] data) =>
        TypedValue.Write(_serializer, _updates.Aggregate(TypedValue.Read<TState>(_serializer, data), (state, change) => change(state)));
}
