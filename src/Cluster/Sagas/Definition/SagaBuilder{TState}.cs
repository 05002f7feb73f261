using Cluster.Registers.Typing;
using Cluster.Shapes;
using Orleans.Serialization;

namespace Cluster.Sagas;

/// <summary>Defines the steps of a saga and their order.</summary>
/// <typeparam name="TState">The type of the saga's state.</typeparam>
public sealed partial class SagaBuilder<TState>
    where TState : class
{
    /// <summary>The maximum number of steps in a saga, including confirmations.</summary>
    public const int MostSteps = 40;

    private readonly string _name;
    private readonly int _version;
    private readonly List<DefinedStep> _steps = [];
    private readonly List<DefinedStep> _confirmations = [];
    private int _stages;
    private int? _pivot;

    internal SagaBuilder(string name, int version) => (_name, _version) = (name, version);

    /// <summary>Adds a step, which runs after all earlier stages are done.</summary>
    /// <param name="name">A unique step name: 1 to 64 letters, digits, <c>-</c> or <c>_</c>.</param>
    /// <param name="run">The code of the step.</param>
    /// <param name="compensate">The code that undoes the step, or null if there is nothing to undo. Must be null after the pivot.</param>
    /// <param name="configure">Configures retries and the timeout.</param>
    /// <exception cref="ArgumentException">
    /// The name is invalid or already used, an option is out of range, or the step is not allowed at this position.
    /// </exception>
    public SagaBuilder<TState> Step(
        string name, SagaStepBody<TState> run, SagaStepBody<TState>? compensate = null, Action<SagaStepOptions>? configure = null)
    {
        AddStep(_stages++, name, run, compensate, configure);
        return this;
    }

    /// <summary>Adds a stage of steps that run in parallel. The next stage begins when all of them are done.</summary>
    public SagaBuilder<TState> Parallel(Action<SagaStage<TState>> stage)
    {
        ArgumentNullException.ThrowIfNull(stage);
        if (LostChange.IsAsyncVoid(stage.Method))
            throw new ArgumentException($"Saga '{_name}': the function that lists a stage's steps cannot be async.", nameof(stage));
        stage(new SagaStage<TState>(this, _stages));
        if (!_steps.Any(step => step.Stage == _stages))
            throw new ArgumentException($"Saga '{_name}': a stage needs at least one step.", nameof(stage));
        _stages++;
        return this;
    }

    /// <summary>
    /// Adds a try-confirm-cancel branch. The branch is tried at this position, and is canceled if the saga rolls back. It is confirmed once
    /// the saga cannot roll back: after the pivot, or at the end if there is no pivot.
    /// </summary>
    /// <param name="name">The name of the branch. Its confirmation is the step <c>name.confirm</c>.</param>
    /// <param name="attempt">Reserves the resources, so that the confirmation cannot fail for lack of them.</param>
    /// <param name="confirm">Uses the reservation. Retried until it succeeds.</param>
    /// <param name="cancel">
    /// Releases the reservation. Retried until it succeeds, and also called when the outcome of the try is unknown.
    /// </param>
    /// <param name="configure">Configures retries and the timeout.</param>
    /// <exception cref="ArgumentException">
    /// The name is invalid or already used, an option is out of range, or the branch comes after the pivot.
    /// </exception>
    public SagaBuilder<TState> Branch(
        string name, SagaStepBody<TState> attempt, SagaStepBody<TState> confirm, SagaStepBody<TState> cancel,
        Action<SagaStepOptions>? configure = null)
    {
        AddBranch(_stages++, name, attempt, confirm, cancel, configure);
        return this;
    }

    /// <summary>
    /// Adds the pivot, the step after which the saga can only go forward. The pivot has no compensation, and is retried until it succeeds
    /// or is definitely refused.
    /// </summary>
    /// <inheritdoc cref="Step" path="/exception"/>
    public SagaBuilder<TState> Pivot(string name, SagaStepBody<TState> run, Action<SagaStepOptions>? configure = null)
    {
        if (_pivot is not null)
            throw new ArgumentException($"Saga '{_name}': '{name}' is its second pivot; it can have one.", nameof(name));
        _steps.Add(Defined(_stages, name, name, SagaOperation.Run, run, null, configure) with { IsPivot = true });
        _pivot = _stages++;
        return this;
    }

    internal void AddStep(
        int stage, string name, SagaStepBody<TState> run, SagaStepBody<TState>? compensate, Action<SagaStepOptions>? configure)
    {
        if (_pivot is not null && compensate is not null)
        {
            throw new ArgumentException(
                $"Saga '{_name}': '{name}' comes after the pivot, where nothing is undone, so it cannot have a compensation.",
                nameof(compensate));
        }
        _steps.Add(Defined(stage, name, name, SagaOperation.Run, run, compensate, configure));
    }

    internal void AddBranch(
        int stage, string name, SagaStepBody<TState> attempt, SagaStepBody<TState> confirm, SagaStepBody<TState> cancel,
        Action<SagaStepOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(cancel);
        if (_pivot is not null)
        {
            throw new ArgumentException(
                $"Saga '{_name}': the branch '{name}' comes after the pivot, where nothing can be canceled.", nameof(name));
        }
        _steps.Add(Defined(stage, name, name, SagaOperation.Run, attempt, cancel, configure));
        _confirmations.Add(Defined(stage, $"{name}.confirm", name, SagaOperation.Confirm, confirm, null, configure));
    }

    internal SagaDefinition Build()
    {
        if (!SagaNames.IsKind(_name))
            throw new ArgumentException($"'{_name}' is not a valid saga name. Use 1 to 64 letters, digits, '-', '_' or '.'.");
        if (_version < 1)
            throw new ArgumentException($"Saga '{_name}': its version is {_version}; it must be 1 or more.");
        if (_steps.Count == 0)
            throw new ArgumentException($"Saga '{_name}' has no step.");

        // Branches are confirmed together, in a stage of their own right after the point of no return.
        var confirmAt = (_pivot ?? _stages - 1) + 1;
        var shift = _confirmations.Count > 0 ? 1 : 0;
        IReadOnlyList<DefinedStep> steps =
        [
            .. _steps.Where(step => step.Stage < confirmAt),
            .. _confirmations.Select(step => step with { Stage = confirmAt }),
            .. _steps.Where(step => step.Stage >= confirmAt).Select(step => step with { Stage = step.Stage + shift }),
        ];
        return steps.Count > MostSteps
            ? throw new ArgumentException($"Saga '{_name}' has {steps.Count} steps; it can have {MostSteps}.")
            : new SagaDefinition
            {
                Name = _name,
                Version = _version,
                Steps = steps,
                PointOfNoReturn = confirmAt,
                State = typeof(TState),
                FromCaller = static (data, serializer) => TypedValue.Write(
                    serializer, TypedValue.Read<TState>(serializer, data) ?? throw new ArgumentException("The state is null.")),
                Describe = static (data, serializer) => TypedValue.Carry<TState>(serializer, data),
                FromJson = static (json, serializer) => TypedValue.Write(serializer, SagaJson.Read<TState>(json)),
                ToJson = static (data, serializer) => SagaJson.Write(TypedValue.Read<TState>(serializer, data)),
            };
    }

    private DefinedStep Defined(
        int stage, string name, string branch, SagaOperation operation, SagaStepBody<TState> run, SagaStepBody<TState>? compensate,
        Action<SagaStepOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(run);
        if (!SagaNames.IsStep(branch))
        {
            throw new ArgumentException(
                $"Saga '{_name}': '{branch}' is not a valid step name. Use 1 to 64 letters, digits, '-' or '_'.", nameof(name));
        }
        if (_steps.Concat(_confirmations).Any(step => step.Name == name))
            throw new ArgumentException($"Saga '{_name}' has two steps named '{name}'.", nameof(name));
        var options = new SagaStepOptions();
        configure?.Invoke(options);
        if (new AnnotationValidator<SagaStepOptions>().Validate(null, options) is { Failed: true } invalid)
            throw new ArgumentException($"Saga '{_name}', step '{name}': {invalid.FailureMessage}", nameof(configure));
        return new DefinedStep
        {
            Name = name,
            Branch = branch,
            Stage = stage,
            Operation = operation,
            Options = options,
            RunAsync = Body(run),
            CompensateAsync = compensate is null ? null : Body(compensate),
        };
    }

    private static StepBody Body(SagaStepBody<TState> body) => async (identity, attempt, services, serializer, data, cancellationToken) =>
    {
        var step = new SagaStep<TState>(identity, attempt, services, serializer, data);
        try
        {
            await body(step, cancellationToken).ConfigureAwait(false);
        }
        catch (SagaStepRefusedException refusal)
        {
            refusal.HasTakenEffect = step.HasTakenEffect;
            throw;
        }

        return step.End();
    };
}
