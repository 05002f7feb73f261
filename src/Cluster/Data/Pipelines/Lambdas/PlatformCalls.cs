using System.Reflection;
using System.Text;

namespace Cluster.Data.Pipelines;

/// <summary>
/// What a method of .NET does with its arguments. It knows <c>out</c> parameters, atomic writes, and the methods of arrays, collections and
/// <see cref="StringBuilder"/> that change their target. It does not know writes to spans, to the destination of <c>Copy</c> or
/// <c>CopyTo</c>, or to other objects, such as a <see cref="Random"/>.
/// </summary>
internal static class PlatformCalls
{
    /// <summary>The methods of containers that change their first argument, apart from setters and <c>Reverse</c>.</summary>
    private static readonly HashSet<string> Changing =
    [
        "Add", "AddAfter", "AddBefore", "AddFirst", "AddLast", "AddOrUpdate", "AddRange", "AddToAny", "TryAdd", "TryAddToAny",
        "Append", "AppendFormat", "AppendJoin", "AppendLine", "Insert", "InsertRange", "Enqueue", "EnqueueRange", "Push", "PushRange",
        "Clear", "Remove", "RemoveAll", "RemoveAt", "RemoveFirst", "RemoveLast", "RemoveRange", "RemoveWhere", "TryRemove",
        "Dequeue", "DequeueEnqueue", "EnqueueDequeue", "TryDequeue", "Pop", "TryPop", "TryPopRange",
        "Take", "TakeFromAny", "TryTake", "TryTakeFromAny",
        "Fill", "Move", "Replace", "Resize", "Sort", "TryUpdate",
        "Set", "SetAll", "SetAt", "SetByIndex", "SetRange", "SetValue", "SetValueAtIndex",
        "ExceptWith", "IntersectWith", "SymmetricExceptWith", "UnionWith", "And", "Not", "Or", "Xor", "LeftShift", "RightShift",
    ];

    /// <summary>The methods of containers whose result leads to the items in them.</summary>
    private static readonly HashSet<string> Reaching = ["get_Item", "GetOrAdd", "GetValueOrDefault", "GetEnumerator", "get_Current"];

    /// <summary>The origins of the arguments that a call changes.</summary>
    public static IEnumerable<FieldInfo?> Changed(TrackedCall call)
    {
        var (method, arguments) = call;
        var isAtomic = method.DeclaringType == typeof(Interlocked) || method.DeclaringType == typeof(Volatile);

        // The arguments may begin with a target, so they are paired with the parameters from the end.
        foreach (var (parameter, origin) in method.GetParameters().Reverse().Zip(arguments.Reverse()))
        {
            if (parameter.IsOut || (isAtomic && parameter is { ParameterType.IsByRef: true, IsIn: false }))
                yield return origin;
        }

        if (ChangesContainer(method))
            yield return ContainerOf(call);
    }

    /// <summary>The field with a <c>ConcurrentDictionary</c> that a call uses as a cache, or null.</summary>
    public static FieldInfo? FilledCache(TrackedCall call) =>
        call.Method.Name == "GetOrAdd" && ContainerOf(call) is { } field && field.FieldType == call.Method.DeclaringType ? field : null;

    /// <summary>The origin of a call's result.</summary>
    public static FieldInfo? ResultOf(TrackedCall call) => Reaching.Contains(call.Method.Name) ? ContainerOf(call) : null;

    private static bool ChangesContainer(MethodBase method) => method switch
    {
        { IsSpecialName: true } => method.Name.StartsWith("set_", StringComparison.Ordinal),

        // That of a SortedSet only returns the items.
        MethodInfo { Name: "Reverse" } reverse => reverse.ReturnType == typeof(void),
        _ => Changing.Contains(method.Name),
    };

    /// <summary>The origin of the first argument, if the method is one of an array, a collection or a string builder.</summary>
    private static FieldInfo? ContainerOf(TrackedCall call)
    {
        var type = call.Method.DeclaringType!;
        var isCollection = type.Namespace is "System.Collections" or "System.Collections.Generic" or "System.Collections.Concurrent"
            or "System.Collections.ObjectModel";
        var holdsItems = isCollection || type == typeof(Array) || type == typeof(StringBuilder);
        return holdsItems ? call.Arguments.FirstOrDefault() : null;
    }
}
