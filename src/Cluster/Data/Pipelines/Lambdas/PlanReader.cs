using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using System.Text.Json;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Builds a pipeline from its plan. A plan can reference only the types and functions of the given assemblies, and the types that
/// <see cref="PlanNames"/> lists. Other types of .NET may only pass between its functions, so a plan cannot make a reader create them.
/// </summary>
/// <param name="assemblies">The user's assemblies, in the order of the plan.</param>
/// <param name="names">The allowed operators and types.</param>
/// <param name="joinsEqual">
/// Whether to merge identical operators with identical inputs, so that their output is computed once for all consumers.
/// </param>
internal sealed class PlanReader(IReadOnlyList<Assembly> assemblies, PlanNames? names = null, bool joinsEqual = false)
{
    private readonly Dictionary<string, Node> _known = new(StringComparer.Ordinal);
    private readonly PlanNames _names = names ?? PlanNames.Datasets;
    private readonly CodecSet _rows = new(forKeys: false);

    public Node Read(PlanNode node)
    {
        if (!joinsEqual)
            return Make(node);

        var text = JsonSerializer.Serialize(node);
        return _known.TryGetValue(text, out var known) ? known : _known[text] = Make(node);
    }

    private Node Make(PlanNode node)
    {
        var definition = _names.Operators[node.Operator];
        Type[] types = [.. node.Types.Select(argument => ReadType(argument, isLocal: node.Inputs.Count > 0))];
        var type = types.Length == 0 ? definition : definition.MakeGenericType(types);
        var parts = new NodeParts([.. node.Inputs.Select(Read)], [.. node.Functions.Select(ReadFunction)], node.Settings);
        return (Node)Activator.CreateInstance(type, parts with { IgnoresKinds = node.IgnoresKinds, StateName = node.StateName })!;
    }

    private Type ReadType(PlanType type) => ReadType(type, isLocal: false);

    /// <summary>Reads a type. If its values stay on the silo, it may be any type of .NET.</summary>
    public Type ReadType(PlanType type, bool isLocal)
    {
        Type[] arguments = [.. type.Arguments?.Select(argument => ReadType(argument, isLocal)) ?? []];
        if (type.Name == "[]")
            return type.Number > 1 ? arguments[0].MakeArrayType(type.Number) : arguments[0].MakeArrayType();

        var definition = type.Assembly is { } assembly ? assemblies[assembly].ManifestModule.ResolveType(type.Number)
            : !isLocal || _names.Types.ContainsKey(type.Name!) ? _names.Types[type.Name!]
            : FindPlatformType(type.Name!);
        return arguments.Length > 0 ? definition.MakeGenericType(arguments) : definition;
    }

    private Type FindPlatformType(string name) =>
        Type.GetType(name, AssemblyLoadContext.GetLoadContext(assemblies[0])!.LoadFromAssemblyName, null)
            is { IsConstructedGenericType: false, HasElementType: false } type && PlanWriter.IsPlatform(type.Assembly)
            ? type
            : throw new TypeLoadException($"{name} is not a type of .NET.");

    public Delegate ReadFunction(PlanFunction function)
    {
        var declaring = ReadType(function.Declaring);
        var named = assemblies[function.Assembly].ManifestModule.ResolveMethod(function.Number)!;
        var method = (MethodInfo)MethodBase.GetMethodFromHandle(named.MethodHandle, declaring.TypeHandle)!;
        if (function.Arguments is { } arguments)
            method = method.MakeGenericMethod([.. arguments.Select(ReadType)]);

        var type = ReadType(function.Type, isLocal: true);
        return Delegate.CreateDelegate(type, function.Closure is { } closure ? ReadClosure(closure) : null, method);
    }

    private object ReadClosure(PlanClosure closure)
    {
        var type = ReadType(closure.Type);
        var target = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var variable in closure.Variables)
        {
            var field = type.GetField(variable.Name, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)!;
            field.SetValue(target, variable.Value is { } value ? Values.Read(_rows, field.FieldType, value)
                : variable.Closure is { } outer ? ReadClosure(outer)
                : null);
        }

        return target;
    }
}
