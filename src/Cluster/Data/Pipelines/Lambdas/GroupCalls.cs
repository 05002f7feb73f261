using System.Reflection;

namespace Cluster.Data.Pipelines;

/// <summary>Inspects a function's IL for the aggregates that it calls on its group.</summary>
internal static class GroupCalls
{
    /// <exception cref="NotSupportedException">The function picks an item of its group.</exception>
    public static void ThrowIfPicks(Delegate selector)
    {
        if (CallsOf(selector).FirstOrDefault(called => IsPick(called)) is { } pick)
            throw Unordered(pick.Name);
    }

    /// <summary>Whether the function needs whole items, which must then be sent.</summary>
    public static bool Picks(Delegate selector) => CallsOf(selector).Any(IsPick);

    /// <summary>How many aggregates the function's code names. An average is a sum and a count.</summary>
    public static int Count(Delegate selector) => CallsOf(selector).Where(called => IsGroup(called.DeclaringType) && !called.IsSpecialName)
        .Sum(called => called.Name == nameof(Group<,>.Average) ? 2 : 1);

    public static NotSupportedException Unordered(string pick) => new(
        $"{pick} is not supported in a stream, because the events of a group have no fixed order. "
        + (pick == nameof(PickKind.Aggregate)
            ? "Keep the value as the state of a key, with KeyBy and Process."
            : "Use Min or Max of a tuple, such as g.Max(e => (e.Time, e.Value))."));

    /// <summary>The function, the lambdas in it, and the user's methods that it passes its group to.</summary>
    public static IReadOnlyList<MethodBase> Reached(MethodBase selector) =>
        MethodListing.Reached(selector, called => called.Name.StartsWith('<') || TakesGroup(called));

    public static bool IsGroup(Type? type) =>
        type is { IsGenericType: true } && (type.GetGenericTypeDefinition() == typeof(Group<,>) || IsGroup(type.BaseType));

    public static bool TakesGroup(MethodBase method) => method.GetParameters().Any(parameter => IsGroup(parameter.ParameterType));

    private static bool IsPick(object? operand) =>
        operand is MethodInfo called && IsGroup(called.DeclaringType) && Enum.TryParse<PickKind>(called.Name, out _);

    private static IEnumerable<MethodInfo> CallsOf(Delegate selector) =>
        Reached(selector.Method).SelectMany(MethodCode.Resolved).Select(step => step.Operand).OfType<MethodInfo>();
}
