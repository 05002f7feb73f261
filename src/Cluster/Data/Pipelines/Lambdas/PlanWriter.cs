using System.Reflection;

namespace Cluster.Data.Pipelines;

/// <summary>Converts a pipeline to a plan, including its functions and their captured values.</summary>
/// <param name="names">The allowed operators and types.</param>
internal sealed class PlanWriter(PlanNames? names = null)
{
    private const string Remedy = "Copy the value that you need into a local variable first, and use that.";
    private readonly PlanNames _names = names ?? PlanNames.Datasets;
    private readonly CodecSet _rows = new(forKeys: false);
    private readonly List<Assembly> _assemblies = [];
    private readonly FunctionChecks _checks = new();

    /// <summary>The user's assemblies that the plan needs, that of its first function first.</summary>
    public IReadOnlyList<Assembly> Assemblies => _assemblies;

    /// <summary>Whether the plan compares times without their kinds. A stream's pieces record that instead.</summary>
    public bool IgnoresKinds { get; init; }

    /// <exception cref="ArgumentException">A function changes a variable, or captures a value that cannot be sent.</exception>
    public PipelinePlan Write(Node root) => PlanOf(WriteNode(root));

    /// <summary>Writes standalone functions as the functions of a plan's root.</summary>
    public PipelinePlan WriteFunctions(params Delegate[] functions)
    {
        var root = new PlanNode("", [], [.. functions.Select(WriteFunction)], null, []);
        _checks.Add(functions, [], isCall: false);
        return PlanOf(root);
    }

    private PipelinePlan PlanOf(PlanNode root)
    {
        var statics = _checks.Statics.Select(field => field.Value with { Declaring = WriteLocalType(field.Key.DeclaringType!) }).ToList();
        return new([.. _assemblies.Select(each => new PlanAssembly(each.GetName().Name!, each.ManifestModule.ModuleVersionId))], root)
        {
            Statics = statics.Count > 0 ? statics : null,
            Culture = _assemblies.Count > 0 ? PlanCulture.OfProgram() : null,
        };
    }

    private PlanNode WriteNode(Node node)
    {
        var type = node.GetType();
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        var written = new PlanNode(
            _names.Operators.First(named => named.Value == definition).Key,
            [.. type.GetGenericArguments().Select(argument => WriteType(argument, isLocal: node.Parts.Inputs.Count > 0))],
            [.. node.Parts.Functions.Select(WriteFunction)],
            node.Parts.Settings,
            [.. node.Parts.Inputs.Select(WriteNode)])
        {
            IgnoresKinds = IgnoresKinds && TimeKeys.AreIn(node.KeyType),
            StateName = node.Parts.StateName,
        };
        _checks.Add(node.Parts.Functions, type.GetGenericArguments(), node.IsCall);
        KeyRules.ThrowIfOwn(node.SortedTypes.Any() ? null : node.KeyType, isSorted: false);
        node.SortedTypes.ToList().ForEach(key => KeyRules.ThrowIfOwn(key, isSorted: true));
        return written;
    }

    private PlanType WriteType(Type type) => WriteType(type, isLocal: false);

    /// <summary>Writes a type whose values stay on the silo. The dry run refuses it if they do not.</summary>
    private PlanType WriteLocalType(Type type) => WriteType(type, isLocal: true);

    private PlanType WriteType(Type type, bool isLocal)
    {
        if (type.IsArray)
            return new PlanType("[]", null, type.IsSZArray ? 0 : type.GetArrayRank(), [WriteType(type.GetElementType()!, isLocal)]);

        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        var arguments = type.IsGenericType ? type.GetGenericArguments().Select(argument => WriteType(argument, isLocal)).ToArray() : null;
        if (definition.FullName is { } name && _names.Types.GetValueOrDefault(name) == definition)
            return new PlanType(name, null, 0, arguments);

        if (!IsPlatform(type.Assembly))
            return new PlanType(null, IndexOf(type.Assembly), definition.MetadataToken, arguments);

        return isLocal
            ? new PlanType($"{definition.FullName}, {type.Assembly.GetName().Name}", null, 0, arguments)
            : throw new ArgumentException(
                $"The type {TypeNames.Of(type)} cannot be sent to the silos. "
                + "Use primitives, text, dates, Guid, enums, or records of your own.");
    }

    public PlanFunction WriteFunction(Delegate function)
    {
        var method = function.Method;
        if (method.DeclaringType is not { } declaring || IsPlatform(declaring.Assembly))
        {
            throw new ArgumentException(
                $"{NameOf(method)} cannot be sent to the silos, since it is not a method of your own. Write it as a lambda: "
                + $"x => {NameOf(method)}(x).");
        }

        if (function.Target is { } target && !MethodCode.IsClosure(target.GetType()))
        {
            throw new ArgumentException(
                $"A function in {TypeNames.Of(target.GetType())} uses 'this', which cannot be sent to the silos. {Remedy}");
        }

        // List the function's assembly before those of its types, because dependencies are resolved from the first assembly.
        var assembly = IndexOf(declaring.Assembly);
        return new PlanFunction(
            WriteLocalType(function.GetType()),
            assembly,
            method.MetadataToken,
            WriteType(declaring),
            method.IsGenericMethod ? [.. method.GetGenericArguments().Select(WriteType)] : null,
            function.Target is null ? null : WriteClosure(function.Target, MethodCode.FieldsUsed(method)));
    }

    private PlanClosure WriteClosure(object closure, HashSet<(Module Module, int Token)>? used)
    {
        var variables = new List<PlanVariable>();
        foreach (var field in closure.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic))
        {
            // Skip the delegates that the compiler caches in the closure.
            if (field.Name.StartsWith("<>9", StringComparison.Ordinal)
                || (used is not null && !used.Contains(MethodCode.Definition(field))))
            {
                continue;
            }

            if (field.Name.EndsWith("__this", StringComparison.Ordinal))
            {
                throw new ArgumentException(
                    $"A function in {TypeNames.Of(field.FieldType)} uses 'this', which cannot be sent to the silos. {Remedy}");
            }

            var value = field.GetValue(closure);
            variables.Add(MethodCode.IsClosure(field.FieldType)
                ? new PlanVariable(field.Name, null, value is null ? null : WriteClosure(value, used))
                : new PlanVariable(field.Name, WriteValue(field, value), null));
        }

        return new PlanClosure(WriteType(closure.GetType()), variables);
    }

    private byte[] WriteValue(FieldInfo variable, object? value)
    {
        try
        {
            return Values.Write(_rows, variable.FieldType, value);
        }
        catch (CannotTravelException e)
        {
            var part = e.Type == variable.FieldType ? "" : $"{TypeNames.Of(e.Type)}: ";
            throw new ArgumentException(
                $"The variable '{variable.Name}' ({TypeNames.Of(variable.FieldType)}), which a function of the pipeline uses, cannot be "
                    + $"sent to the silos: {part}{e.Reason} {Remedy}",
                e);
        }
    }

    private static string NameOf(MethodInfo method) =>
        method.DeclaringType is { } type ? $"{TypeNames.Of(type)}.{method.Name}" : method.Name;

    private int IndexOf(Assembly assembly)
    {
        var index = _assemblies.IndexOf(assembly);
        if (index < 0)
        {
            index = _assemblies.Count;
            _assemblies.Add(assembly);
        }

        return index;
    }

    /// <summary>Whether an assembly belongs to .NET or Cluster. Plans cannot reference its members by token.</summary>
    public static bool IsPlatform(Assembly assembly) =>
        assembly == typeof(PlanWriter).Assembly || assembly.GetName().Name is not { } name || name is "mscorlib" or "netstandard"
        || name.StartsWith("System.", StringComparison.Ordinal) || name.StartsWith("Microsoft.", StringComparison.Ordinal);
}

/// <summary>Writes and reads values of types that are known at run time only.</summary>
internal static class Values
{
    public static byte[] Write(CodecSet codecs, Type type, object? value) =>
        (byte[])Generic(nameof(WriteAs), type).Invoke(null, BindingFlags.DoNotWrapExceptions, null, [codecs, value], null)!;

    public static object? Read(CodecSet codecs, Type type, byte[] value) =>
        Generic(nameof(ReadAs), type).Invoke(null, BindingFlags.DoNotWrapExceptions, null, [codecs, value], null);

    private static MethodInfo Generic(string name, Type type) =>
        typeof(Values).GetMethod(name, BindingFlags.Static | BindingFlags.NonPublic)!.MakeGenericMethod(type);

    private static byte[] WriteAs<T>(CodecSet codecs, object? value)
    {
        var writer = new RowWriter();
        codecs.Get<T>().Write(writer, (T)value!);
        return writer.Written.ToArray();
    }

    private static object? ReadAs<T>(CodecSet codecs, byte[] value)
    {
        var reader = new RowReader();
        reader.Load(value);
        return codecs.Get<T>().Read(reader);
    }
}
