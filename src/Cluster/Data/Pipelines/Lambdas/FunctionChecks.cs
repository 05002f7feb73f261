using System.Reflection;

namespace Cluster.Data.Pipelines;

/// <summary>Checks that the functions of a plan do on the silos what they would do in the program.</summary>
internal sealed class FunctionChecks
{
    public OrderedDictionary<FieldInfo, PlanStatic> Statics { get; } = [];

    /// <summary>Checks the functions of one operator, and the types of its items.</summary>
    /// <param name="functions">The functions.</param>
    /// <param name="types">The types.</param>
    /// <param name="isCall">Whether the functions call other systems, and may therefore keep state on the silo.</param>
    /// <exception cref="ArgumentException">A function changes a variable, or compares values by a rule of their own.</exception>
    public void Add(IReadOnlyList<Delegate> functions, Type[] types, bool isCall)
    {
        var uses = new FunctionUses(functions is [var first, ..] ? first.Method.Module.Assembly : null);
        uses.AddItems(types);
        functions.ToList().ForEach(uses.Add);
        uses.FollowOverrides();

        // The value of a field may lead to more code, and so to more fields.
        for (var i = 0; i < uses.Statics.Count; i++)
        {
            if (StaticFields.Describe(uses.Statics[i], uses, isCall) is { } described)
                Statics[uses.Statics[i]] = described;

            uses.FollowOverrides();
        }

        if (uses.Changed.FirstOrDefault(field => !(isCall && field.IsStatic)) is { } changed)
        {
            throw new ArgumentException(
                $"A function changes the {StaticFields.NameOf(changed)}. Each silo would change its own copy, and your program would not "
                + "see it. Return the values as items, and count or collect them with an operator. Declare a temporary variable inside "
                + "the function, and keep a cache in a static ConcurrentDictionary with GetOrAdd.");
        }

        foreach (var aggregate in uses.Methods.Values.SelectMany(steps => steps).Select(step => step.Operand).OfType<MethodInfo>()
            .Where(called => GroupCalls.IsGroup(called.DeclaringType)))
        {
            if (aggregate is { IsGenericMethod: true, Name: not nameof(Group<,>.Aggregate) })
                KeyRules.ThrowIfOwn(aggregate.GetGenericArguments()[0], isSorted: aggregate.Name != nameof(Group<,>.CountDistinct));
        }
    }
}
