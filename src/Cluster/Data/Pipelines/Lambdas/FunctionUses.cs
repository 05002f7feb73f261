using System.CodeDom.Compiler;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Cluster.Data.Uploads;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Follows a function through the user's code, to find the static fields that it uses and the variables that it changes. For each value on
/// the evaluation stack, it tracks the origin: the captured variable or static field that the value was reached from, or null.
/// </summary>
internal sealed class FunctionUses(Assembly? own)
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private const int MaxDepth = 100;

    private static readonly string[] CalledByPlatform =
        ["ToString", "Equals", "GetHashCode", "Compare", "CompareTo", "GetEnumerator", "MoveNext"];

    private static readonly string[] Changing =
    [
        "Add", "TryAdd", "Append", "Insert", "Remove", "TryRemove", "TryUpdate", "Clear", "Enqueue", "Dequeue", "TryDequeue", "Push", "Pop",
        "TryPop", "TryTake", "Sort", "Reverse", "Fill", "UnionWith", "ExceptWith", "IntersectWith", "set_",
    ];

    private readonly Dictionary<(MethodBase, string), FieldInfo?> _results = [];
    private readonly HashSet<FieldInfo> _captured = [];
    private readonly HashSet<Type> _types = [];
    private readonly List<(MethodBase Called, FieldInfo?[] Arguments)> _virtualCalls = [];

    // The origins of the locals that the compiler has moved into closures and state machines.
    private readonly Dictionary<FieldInfo, FieldInfo?> _hoisted = [];
    private int _depth;

    /// <summary>The instructions of each method that was reached.</summary>
    public Dictionary<MethodBase, (OpCode Code, object? Operand)[]> Methods { get; } = [];

    public List<FieldInfo> Statics { get; } = [];

    public HashSet<FieldInfo> Changed { get; } = [];

    /// <summary>The static fields that are filled on first use, each with the method that does it.</summary>
    public Dictionary<FieldInfo, MethodBase> Caches { get; } = [];

    /// <summary>Whether a type belongs to the user's projects. Packages and generated code keep caches of their own.</summary>
    public bool IsUsers(Type? type) => type is not null && !type.IsDefined(typeof(GeneratedCodeAttribute), inherit: false)
        && (type.Assembly == own || !LocalAssembly.IsLibrary(type.Assembly));

    /// <summary>Adds a function whose captured variables are sent to the silos.</summary>
    public void Add(Delegate function)
    {
        if (function.Target is { } closure)
            Capture(closure.GetType(), MethodCode.FieldsUsed(function.Method));

        Follow(function.Method);
    }

    /// <summary>Adds types of items. Readers and writers call the constructors and accessors in them.</summary>
    public void AddItems(params Type[] types)
    {
        HashSet<Type> items = [];
        Array.ForEach(types, type => See(type, items));
        _types.UnionWith(items);
        foreach (var type in items.Where(IsUsers))
        {
            var accessors = type.GetProperties(Members).SelectMany(property => property.GetAccessors());
            accessors.Concat<MethodBase>(type.GetConstructors()).ToList().ForEach(Follow);
        }
    }

    public void Follow(MethodBase? method) => Walk(method, []);

    /// <summary>Notes a type whose objects the function may meet, and whose virtual methods it may therefore call.</summary>
    public void See(Type type, HashSet<Type>? seen = null)
    {
        if (type.ContainsGenericParameters || !(seen ?? _types).Add(type))
            return;

        var parts = IsUsers(type) && !MethodCode.IsClosure(type) ? type.GetFields(Members).Select(field => field.FieldType) : [];
        foreach (var part in parts.Concat(type.GenericTypeArguments).Append(type.GetElementType()).OfType<Type>())
            See(part, seen);
    }

    /// <summary>Follows virtual calls into the types that have been seen, until they lead to nothing new.</summary>
    public void FollowOverrides()
    {
        for (var known = -1; known != _results.Count;)
        {
            known = _results.Count;
            foreach (var method in _types.Where(IsUsers).SelectMany(type => type.GetMethods(Members)).Where(one => one.IsVirtual).ToList())
            {
                var name = method.Name.Split('.')[^1];
                if (CalledByPlatform.Contains(name))
                    Follow(method);

                _virtualCalls.FindAll(call => call.Called.Name == name && call.Called.DeclaringType!.IsAssignableFrom(method.ReflectedType))
                    .ForEach(call => Walk(method, call.Arguments));
            }
        }
    }

    private void Capture(Type closure, HashSet<(Module, int)>? used)
    {
        foreach (var field in closure.GetFields(Members).Where(field => used?.Contains(MethodCode.Definition(field)) != false))
        {
            if (MethodCode.IsClosure(field.FieldType))
                Capture(field.FieldType, used);
            else if (field.Name[0] != '<' && _captured.Add(field))
                See(field.FieldType);
        }
    }

    /// <summary>Returns the origin of a method's result.</summary>
    private FieldInfo? Walk(MethodBase? method, FieldInfo?[] arguments)
    {
        if (method is null || _depth == MaxDepth)
            return null;
        if (!IsUsers(method.DeclaringType) && !IsSettingOfPackage(method))
            return null;

        var key = (method, string.Join(' ', arguments.Select(origin => origin?.MetadataToken)).TrimEnd());
        if (!_results.TryAdd(key, null))
            return _results[key];

        try
        {
            _depth++;
            _results[key] = Run(method, arguments);
            Follow(MethodCode.AsyncBodyOf(method));
        }
        catch (Exception e) when (e is FileNotFoundException or TypeLoadException)
        {
            // The method needs an optional assembly that the program lacks, so it cannot run on the silos either.
        }
        finally
        {
            _depth--;
        }

        return _results[key];
    }

    private static bool IsSettingOfPackage(MethodBase method) => method is { IsStatic: true, IsPublic: true, IsSpecialName: true }
        && method.IsDefined(typeof(CompilerGeneratedAttribute)) && !Builds.IsShared(method.Module.Assembly.GetName().Name!);

    /// <summary>Runs through the instructions once. A forward branch hands its stack to its target.</summary>
    private FieldInfo? Run(MethodBase method, FieldInfo?[] arguments)
    {
        var steps = Methods[method] = [.. MethodCode.Resolved(method)];
        var ends = MethodCode.EndsOfInstructions(method);
        var (stack, locals) = (new List<FieldInfo?>(), new Dictionary<long, FieldInfo?>());
        var branches = new Dictionary<long, List<FieldInfo?>>();
        FieldInfo? result = null;
        foreach (var (at, (code, operand)) in steps.Index())
        {
            var name = code.Name!.Split('.');
            var index = operand as long? ?? (code.Name[^1] - '0');
            var (pops, pushes) = MethodCode.EffectOf(code, operand);
            FieldInfo?[] taken = [.. new FieldInfo?[Math.Max(0, pops - stack.Count)], .. stack.TakeLast(pops)];
            stack = [.. stack.SkipLast(pops)];
            var origin = (name[0], operand) switch
            {
                ("ldarg", _) => arguments.ElementAtOrDefault((int)index),
                ("ldloc", _) => locals.GetValueOrDefault(index),
                ("stloc", _) => locals[index] = taken[0],
                ("ret", _) => result ??= stack.LastOrDefault(),
                ("ldsfld" or "ldsflda", FieldInfo field) => Static(field),
                ("ldfld" or "ldflda", FieldInfo field) => _captured.Contains(field) ? field : _hoisted.GetValueOrDefault(field) ?? taken[0],
                ("stfld" or "stsfld", FieldInfo field) => Store(method, at, field, taken),
                ("stelem" or "stind" or "stobj" or "initobj", _) => Change(taken[0]),
                ("ldelem" or "ldelema" or "ldind" or "ldobj" or "castclass" or "isinst" or "box" or "dup", _) => taken[0],
                ("ldftn" or "ldvirtftn", MethodBase called) => Call(called, [called.IsStatic ? null : stack.LastOrDefault()]),
                ("newobj", MethodBase called) => Call(called, [null, .. taken]),
                ("call" or "callvirt", MethodBase called) => Call(called, taken),
                _ => null,
            };
            stack.AddRange(Enumerable.Repeat(origin, pushes));
            if (code.OperandType is OperandType.InlineBrTarget or OperandType.ShortInlineBrTarget)
                branches[ends[at] + index] = Merge(stack, branches.GetValueOrDefault(ends[at] + index));

            var continues = code.FlowControl is not (FlowControl.Branch or FlowControl.Return or FlowControl.Throw);
            stack = Merge(continues ? stack : [], branches.GetValueOrDefault(ends[at]));
        }

        return result;

        static List<FieldInfo?> Merge(List<FieldInfo?> stack, List<FieldInfo?>? other) =>
            other is null ? [.. stack] : [.. other.Select((origin, i) => origin ?? stack.ElementAtOrDefault(i))];
    }

    private FieldInfo? Static(FieldInfo field)
    {
        var isOwnedByTool = field.DeclaringType!.Name[0] == '<' || field.IsDefined(typeof(GeneratedCodeAttribute));
        if (isOwnedByTool || field.IsDefined(typeof(ThreadStaticAttribute)) || PlanWriter.IsPlatform(field.Module.Assembly))
            return null;

        if (!Statics.Contains(field))
            Statics.Add(field);

        return field;
    }

    private FieldInfo? Store(MethodBase method, int at, FieldInfo field, FieldInfo?[] taken)
    {
        if (_captured.Contains(field))
            return Change(field);

        if (field.DeclaringType!.Name[0] == '<')
            return _hoisted[field] = taken[^1];

        if (!FillsOnFirstUse(method, at, field))
            return Change(field.IsStatic ? Static(field) : taken[0]);

        Caches[field] = method;
        return null;
    }

    /// <summary>Recognizes <c>_table ??= new()</c>, and the same with <c>if</c>.</summary>
    private bool FillsOnFirstUse(MethodBase method, int at, FieldInfo field)
    {
        var before = Methods[method][..at].Where(step => step.Code.Name is not ("dup" or "nop")).ToArray();
        return !field.FieldType.IsValueType && (method.GetParameters() is [] || before[^1].Code == OpCodes.Newobj)
            && before.Zip(before.Skip(1)).Any(pair => field.Equals(pair.First.Operand)
                && (pair.Second.Code == OpCodes.Ldnull || pair.Second.Code.FlowControl == FlowControl.Cond_Branch));
    }

    private FieldInfo? Call(MethodBase called, FieldInfo?[] arguments)
    {
        var type = called.DeclaringType!;
        if (called.IsConstructor)
            See(type);

        if (called.IsVirtual && !_virtualCalls.Exists(call => call.Called == called && call.Arguments.SequenceEqual(arguments)))
            _virtualCalls.Add((called, arguments));

        if (!PlanWriter.IsPlatform(type.Assembly))
            return Walk(called, arguments);

        if (type == typeof(JsonSerializer) && called.IsGenericMethod)
            AddItems(called.GetGenericArguments());

        var isAtomic = type == typeof(Interlocked) || type == typeof(Volatile);
        foreach (var (parameter, origin) in called.GetParameters().Reverse().Zip(arguments.Reverse()))
        {
            var isWritten = parameter.IsOut || (isAtomic && parameter is { ParameterType.IsByRef: true, IsIn: false });
            Change(isWritten ? origin : null);
        }

        var isCollection = type.Namespace is "System.Collections" or "System.Collections.Generic" or "System.Collections.Concurrent"
            or "System.Collections.ObjectModel";
        var isContainer = isCollection || type == typeof(Array) || type == typeof(StringBuilder);
        if (arguments is not [{ } target, ..] || !isContainer)
            return null;

        if (called.Name == "GetOrAdd" && target.FieldType == type)
            Caches[target] = called;

        Change(Changing.Any(verb => called.Name.StartsWith(verb, StringComparison.Ordinal)) ? target : null);
        return called.Name is "get_Item" or "GetOrAdd" or "GetValueOrDefault" or "GetEnumerator" or "get_Current" ? target : null;
    }

    private FieldInfo? Change(FieldInfo? origin)
    {
        if (origin is not null)
            Changed.Add(origin);

        return null;
    }
}
