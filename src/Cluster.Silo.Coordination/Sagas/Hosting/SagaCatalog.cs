using System.Text.Json;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Orleans.Serialization;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>The sagas that this silo can run, by name and version.</summary>
internal sealed class SagaCatalog
{
    private readonly Dictionary<string, SortedDictionary<int, SagaDefinition>> _sagas = new(StringComparer.Ordinal);

    /// <exception cref="ClusterException">
    /// A saga cannot be instantiated, its definition is invalid, or two sagas have the same name and version.
    /// </exception>
    public SagaCatalog(IEnumerable<SagaRegistration> registrations, IServiceProvider services)
    {
        foreach (var type in registrations.Select(registration => registration.Type).Distinct())
        {
            var definition = Define(type, services);
            var versions = _sagas.TryGetValue(definition.Name, out var known) ? known : _sagas[definition.Name] = [];
            if (!versions.TryAdd(definition.Version, definition))
            {
                throw new ClusterException(
                    $"Two sagas are named '{definition.Name}' with version {definition.Version}; one of them is {type.FullName}. "
                    + $"Give one another Name or Version.");
            }
        }

        foreach (var definition in _sagas.Values.SelectMany(versions => versions.Values))
            CheckChildren(definition, []);

        Kinds = [.. _sagas.OrderBy(saga => saga.Key, StringComparer.Ordinal).Select(saga => KindOf(saga.Value))];
    }

    /// <summary>The kinds of sagas that this silo can start.</summary>
    public IReadOnlyList<SagaKind> Kinds { get; }

    /// <summary>Returns a version of a saga, or its latest one. Null if this silo lacks it.</summary>
    public SagaDefinition? Find(string kind, int? version) => version is { } number
        ? _sagas.GetValueOrDefault(kind)?.GetValueOrDefault(number)
        : _sagas.GetValueOrDefault(kind)?.Values.Last();

    /// <summary>The latest version of a child saga that has the state type which its parent expects, or null.</summary>
    public SagaDefinition? Find(DefinedChild child) =>
        _sagas.GetValueOrDefault(child.Kind)?.Values.LastOrDefault(definition => definition.State == child.State);

    /// <summary>Returns the definition for a stored saga, or the reason why this silo cannot run it.</summary>
    public (SagaDefinition? Definition, string? Problem) Find(SagaRecord record, Serializer serializer)
    {
        if (!_sagas.TryGetValue(record.Kind, out var versions))
        {
            return (null,
                $"No saga '{record.Kind}' is registered at the silo that drives it. Register it with siloBuilder.AddSaga<...>().");
        }
        if (!versions.TryGetValue(record.Version, out var definition))
        {
            return (null,
                $"The saga runs under version {record.Version} of '{record.Kind}', and the silo that drives it knows version "
                + $"{string.Join(", ", versions.Keys)} only. "
                    + "Register the class of that version as well, until its last saga has ended.");
        }

        return Difference(definition, record, serializer) is { } difference
            ? (null,
                $"The code of version {record.Version} of '{record.Kind}' has changed: {difference.TrimEnd('.')}. "
                + "The saga is paused until the old code returns. Give the changed class a new Version, and register both classes.")
            : (definition, null);
    }

    /// <summary>Returns why a step cannot read a signal, or null if it can.</summary>
    public static string? CheckSignal(DefinedStep step, SagaSignal signal)
    {
        try
        {
            _ = step.Wait!.Receive!(signal);
            return null;
        }
        catch (Exception e)
        {
            // The constructor of the user's payload may throw anything.
            var cause = e is JsonException ? e.Message : $"{e.GetType().Name}: {e.Message}";
            return cause[..Math.Min(cause.Length, 400)];
        }
    }

    public static SagaPlan PlanOf(SagaDefinition definition, Serializer serializer) => new(
        [
            .. definition.Steps.Select(step => new PlannedStep(step.Name, step.Stage, step.CompensateAsync is not null, step.IsPivot)
            {
                DueAt = step.Wait is { } wait ? (data, now) => wait.DueAt(data, serializer, now) : null,
                HandlesTimeout = step.Wait is { HandlesTimeout: true },
                CheckSignal = signal => CheckSignal(step, signal),
                ChildKind = step.Child?.Kind,
            }),
        ],
        definition.PointOfNoReturn)
    {
        DescribeState = data => definition.Describe(data, serializer),
    };

    private static string? Difference(SagaDefinition definition, SagaRecord record, Serializer serializer)
    {
        var stored = string.Join(", ", record.Steps.Select(step => Label(step.Name, step.Kind)));
        var defined = string.Join(", ", definition.Steps.Select(step => Label(step.Name, step.Kind)));
        if (stored != defined)
            return $"its steps were {stored} and are now {defined}";

        if (record.IsFinal)
            return null;

        try
        {
            _ = definition.Describe(record.Data, serializer);
        }
        catch (Exception e)
        {
            // The user's getters and codecs may throw anything.
            return $"it cannot read the saga's state. {e.Message}";
        }

        return SagaBuilds.Difference(PlanOf(definition, serializer), record);

        static string Label(string name, SagaStepKind kind) =>
            kind == SagaStepKind.Action ? name : $"{name} ({kind.ToString().ToLowerInvariant()})";
    }

    private void CheckChildren(SagaDefinition saga, List<SagaDefinition> ancestors)
    {
        if (ancestors.Contains(saga))
            throw new ClusterException($"The saga '{saga.Name}' is its own descendant, so it would start child sagas endlessly.");

        foreach (var child in saga.Steps.Select(step => step.Child).OfType<DefinedChild>())
        {
            var definition = Find(child) ?? throw new ClusterException(
                $"The saga '{saga.Name}' has the child '{child.Kind}' with a state of type {child.State.Name}, but no such saga is "
                + "registered. Register it with siloBuilder.AddSaga<...>().");
            CheckChildren(definition, [.. ancestors, saga]);
        }
    }

    private static SagaKind KindOf(SortedDictionary<int, SagaDefinition> versions)
    {
        var last = versions.Last().Value;
        var (example, schema) = SagaStateForm.Of(last.State);
        return new SagaKind(last.Name, [.. versions.Keys], [.. last.Steps.Select(step => step.Name)])
        {
            StateExample = example,
            StateSchema = schema,
        };
    }

    private static SagaDefinition Define(Type type, IServiceProvider services)
    {
        try
        {
            return new ScopedSaga(type, services).Define();
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            throw new ClusterException($"The saga {type.FullName} cannot be used: {e.Message}", e);
        }
    }
}
