using System.Reflection;
using System.Reflection.Emit;

namespace Cluster.Data.Pipelines;

/// <summary>Reads from a function's code what it asks its group for.</summary>
internal static class GroupCalls
{
    /// <summary>
    /// Whether a function may call an aggregate that version 0.2 lacks. A silo of that version would mistake the missing method for a
    /// harmless failure on a single item, and lose the item. A function that passes its group to a delegate or a virtual method may.
    /// </summary>
    public static bool MayBeNew(Delegate selector) => CallsOf(selector).Any(called => IsGroup(called.DeclaringType)
        ? IsPick(called) || (!called.IsGenericMethod && !called.IsSpecialName && Nullable.GetUnderlyingType(called.ReturnType) is not null)
        : called.IsVirtual && TakesGroup(called));

    /// <exception cref="NotSupportedException">The function picks an item of its group.</exception>
    public static void ThrowIfPicks(Delegate selector)
    {
        if (CallsOf(selector).FirstOrDefault(called => IsPick(called)) is { } pick)
        {
            throw Unordered(pick.Name);
        }
    }

    /// <summary>Finds the plain cases of a selector that uses an aggregate. It would see the aggregate of each single item.</summary>
    /// <exception cref="NotSupportedException">The function has such a selector.</exception>
    public static void ThrowIfSelectorUsesAggregate(Delegate function)
    {
        var steps = Reached(function.Method).SelectMany(MethodCode.Resolved).ToArray();
        var captured = steps.Index().Where(step => IsAggregate(step.Item.Operand))
            .Select(call => steps.Skip(call.Index + 1).First(step => !Computes(step.Code, step.Operand)))
            .Where(step => step.Code == OpCodes.Stfld && step.Operand is FieldInfo { DeclaringType.Name: ['<', ..] })
            .Select(step => step.Operand).ToHashSet();

        // A lambda that captures variables is loaded, made into a delegate, and passed.
        var selectors = steps.Zip(steps.Skip(2))
            .Where(pair => pair.First.Code == OpCodes.Ldftn && IsGroup((pair.Second.Operand as MethodInfo)?.DeclaringType))
            .Select(pair => (MethodBase)pair.First.Operand!);
        if (selectors.SelectMany(MethodCode.Resolved).Any(step => IsAggregate(step.Operand) || captured.Contains(step.Operand)))
        {
            throw new NotSupportedException(
                "An aggregate's selector cannot use another aggregate, such as Average or First, because it runs before the group is "
                + "complete. Combine the aggregates outside the selectors, or compute the first one separately and join it.");
        }
    }

    public static NotSupportedException Unordered(string pick) => new(
        $"{pick} is not supported in a stream, because the events of a group have no fixed order. "
        + "Use Min or Max of a tuple, such as g.Max(e => (e.Time, e.Value)).");

    /// <summary>The function, the lambdas in it, and the user's methods that it passes its group to.</summary>
    public static IReadOnlyList<MethodBase> Reached(MethodBase selector) =>
        MethodListing.Reached(selector, called => called.Name.StartsWith('<') || TakesGroup(called));

    public static bool IsGroup(Type? type) =>
        type is { IsGenericType: true } && (type.GetGenericTypeDefinition() == typeof(Group<,>) || IsGroup(type.BaseType));

    private static bool TakesGroup(MethodBase method) => method.GetParameters().Any(parameter => IsGroup(parameter.ParameterType));

    private static bool IsAggregate(object? operand) =>
        operand is MethodInfo { IsSpecialName: false } called && IsGroup(called.DeclaringType);

    /// <summary>Whether an instruction can only continue an expression. An assignment to a captured variable begins otherwise.</summary>
    private static bool Computes(OpCode code, object? operand) =>
        code.Name!.Split('.')[0] is "conv" or "ldc" or "add" or "sub" or "mul" or "div" or "neg" or "ldfld"
        || operand is MethodInfo { IsSpecialName: true }
        || (operand is MethodBase { DeclaringType: var type } && (type == typeof(Math) || type == typeof(decimal)));

    private static bool IsPick(object? operand) =>
        operand is MethodInfo called && IsGroup(called.DeclaringType) && Enum.TryParse<PickKind>(called.Name, out _);

    private static IEnumerable<MethodInfo> CallsOf(Delegate selector) =>
        Reached(selector.Method).SelectMany(MethodCode.Resolved).Select(step => step.Operand).OfType<MethodInfo>();
}
