using Cluster.Registers.Typing;

namespace Cluster.Sagas;

// Child sagas.
public sealed partial class SagaBuilder<TState>
{
    /// <summary>Adds a step that starts a child saga and waits for it to end, without a timeout and across restarts.</summary>
    /// <remarks>
    /// If the child rolls back, so does this saga. If this saga rolls back, it cancels the child and waits for its outcome before it
    /// compensates any step. The step needs an operator's attention if the child is terminated, or rolls back after this saga's pivot.
    /// </remarks>
    /// <typeparam name="TChild">The type of the child's state.</typeparam>
    /// <param name="name">A unique step name.</param>
    /// <param name="kind">The name of the child's saga class. Its latest version with the state <typeparamref name="TChild"/> runs.</param>
    /// <param name="start">Computes the child's initial state. It may be called more than once and must not block.</param>
    /// <param name="completed">
    /// Computes the new state from the final state of a child that completed. It may be called more than once and must not block.
    /// </param>
    /// <param name="compensate">
    /// The code that undoes a child that completed, or null if there is nothing to undo. Must be null after the pivot.
    /// </param>
    /// <param name="configure">Configures the retries and the timeout of the compensation.</param>
    /// <inheritdoc cref="Step" path="/exception"/>
    public SagaBuilder<TState> Child<TChild>(
        string name, string kind, Func<TState, TChild> start, Func<TState, TChild, TState>? completed = null,
        SagaStepBody<TState>? compensate = null, Action<SagaStepOptions>? configure = null)
        where TChild : class
    {
        AddChild(_stages++, name, kind, start, completed, compensate, configure);
        return this;
    }

    internal void AddChild<TChild>(
        int stage, string name, string kind, Func<TState, TChild> start, Func<TState, TChild, TState>? completed,
        SagaStepBody<TState>? compensate, Action<SagaStepOptions>? configure)
        where TChild : class
    {
        ArgumentException.ThrowIfNullOrEmpty(kind);
        ArgumentNullException.ThrowIfNull(start);
        AddStep(stage, name, Updating(null), compensate, configure);
        var child = new DefinedChild(
            kind,
            typeof(TChild),
            (data, serializer) => TypedValue.Write(serializer, NotNull(start(TypedValue.Read<TState>(serializer, data)))),
            (data, result, serializer) =>
            {
                if (completed is null)
                    return data;

                // Another build may have written the child's state, and a plain read would leave a new property at zero.
                var final = TypedValue.Read<TChild>(serializer, TypedValue.Carry<TChild>(serializer, result));
                return TypedValue.Write(serializer, NotNull(completed(TypedValue.Read<TState>(serializer, data), final)));
            });

        // A state that cannot be computed or stored fails the step when it begins, while it is certain that no child exists.
        var wait = new DefinedWait
        {
            Kind = SagaStepKind.Child,
            DueAt = (data, serializer, _) =>
            {
                SagaDefinition.CheckSize(child.Start(data, serializer));
                return DefinedWait.Never;
            },
        };
        _steps[^1] = _steps[^1] with { Wait = wait, Child = child };
    }

    private static T NotNull<T>(T? state)
        where T : class => state ?? throw new InvalidOperationException("The function returned null as the state.");
}
