using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using Cluster.Data.Pipelines;

namespace Cluster.Shapes;

/// <summary>Rejects a function that is meant to change a value, but whose change the caller would never see.</summary>
internal static class LostChange
{
    private const string Remedy =
        "Return the new value instead, as in UpdateAsync(now => now + 1) or UpdateAsync(now => now with { ... }).";

    private static readonly ConcurrentDictionary<(MethodInfo Method, Type Value), string?> Refusals = new();
    private static readonly ConcurrentDictionary<MethodInfo, bool> Postfix = new();

    /// <exception cref="ArgumentException">The function is <c>now => now++</c> or <c>now => now--</c>.</exception>
    public static void CheckResult(Delegate change)
    {
        // Unlike ++now and now += 1, it does not duplicate the new value before it stores it.
        if (Postfix.GetOrAdd(change.Method, method => CodeOf(method) is [.., var last, var store, _]
            && store.Code == OpCodes.Starg_S && last.Code != OpCodes.Dup))
        {
            throw new ArgumentException($"A postfix ++ or -- returns the old value, so nothing would change. {Remedy}", nameof(change));
        }
    }

    /// <exception cref="ArgumentException">The change would be lost.</exception>
    public static void CheckInPlace<T>(Delegate change, T value)
    {
        if (Refusals.GetOrAdd((change.Method, value?.GetType() ?? typeof(T)), key => RefusalOf(key.Method, key.Value)) is { } refusal)
            throw new ArgumentException(refusal, nameof(change));
    }

    /// <summary>Whether a function returns at its first <c>await</c>, and gives the caller nothing to wait for.</summary>
    public static bool IsAsyncVoid(MethodInfo method) => method.ReturnType == typeof(void) && MethodCode.AsyncBodyOf(method) is not null;

    private static string? RefusalOf(MethodInfo method, Type type) =>
        IsAsyncVoid(method) ? "The function is async void, so the value would be written before it has ended. Let it return a Task."
        : DropsValueTask(method) ? "The function drops a ValueTask, so the value could be written too early. Use async and await."
        : IsChangedAsCopy(type) ? $"{TypeShapes.NameOf(type)} is a value type, so the function would change only a copy. {Remedy}"
        : !CanChange(type, []) ? $"{TypeShapes.NameOf(type)} is immutable, so the function cannot change it. {Remedy}"
        : AssignsParameter(method) ? $"The function assigns to its parameter, which does not change the state. {Remedy}"
        : null;

    /// <summary>A compiled expression has no readable code.</summary>
    private static List<(OpCode Code, object? Operand)> CodeOf(MethodInfo method) =>
        method.DeclaringType is null ? [] : [.. MethodCode.Resolved(method).Where(step => step.Code != OpCodes.Nop)];

    private static bool DropsValueTask(MethodInfo method) => CodeOf(method) is [.., (_, MethodInfo called), var drop, _]
        && drop.Code == OpCodes.Pop && called.ReturnType.Name.StartsWith(nameof(ValueTask), StringComparison.Ordinal);

    /// <summary>A read-only struct is not: only the objects that it refers to can change.</summary>
    private static bool IsChangedAsCopy(Type type) => type.IsValueType && !FieldsOf(type).All(field => field.IsInitOnly);

    private static bool CanChange(Type type, HashSet<Type> seen)
    {
        var isImmutable = type.IsPrimitive || type.IsEnum || type == typeof(string);
        if (isImmutable || !seen.Add(type))
            return false;

        return type.Namespace == "System.Collections.Immutable"
            ? type.GenericTypeArguments.Any(MayChange)
            : type.IsArray || FieldsOf(type).Any(field => IsAssignable(field) || MayChange(field.FieldType));

        bool IsAssignable(FieldInfo field) => !field.IsInitOnly && !type.IsValueType;

        bool MayChange(Type declared) => !declared.IsSealed || CanChange(declared, seen);
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null
        ? []
        : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Concat(FieldsOf(type.BaseType));

    /// <summary>An async function keeps its parameter in a field of the same name.</summary>
    private static bool AssignsParameter(MethodInfo method) => MethodCode.AsyncBodyOf(method) is { } body
        ? MethodCode.Resolved(body).Any(step => step.Code == OpCodes.Stfld && step.Operand is FieldInfo field
            && field.DeclaringType!.Name == body.DeclaringType!.Name && field.Name == method.GetParameters().LastOrDefault()?.Name)
        : CodeOf(method).Exists(step => step.Code == OpCodes.Starg_S);
}
