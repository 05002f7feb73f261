using System.CodeDom.Compiler;
using System.Reflection;
using System.Reflection.Emit;

namespace Cluster.Data.Pipelines;

/// <summary>A method with the origins of its arguments. An instance method's first argument is its target.</summary>
internal sealed record TrackedCall(MethodBase Method, FieldInfo?[] Arguments)
{
    /// <summary>Equal for calls that give the same findings.</summary>
    public (MethodBase, string) Key => (Method, string.Join(' ', Arguments.Select(origin => origin?.MetadataToken)).TrimEnd());
}

/// <summary>
/// Reads one method's instructions, and tracks the origin of each value on the evaluation stack: the captured variable or static field that
/// the value was reached from, or null. A write to a value with an origin changes that variable. For <c>counts[n] = 1</c>:
/// <code>
/// ldarg.0        null                 the closure
/// ldfld counts   counts
/// ldarg.1        counts, null
/// ldc.i4.1       counts, null, null
/// stelem.i4                           changes counts
/// </code>
/// </summary>
/// <remarks>
/// It reads the instructions once, from top to bottom, so a local has the origin of the last assignment above it, also in a loop. It loses
/// the origin of a value that is stored in another object, or is reached through the address of a local or an argument. That includes the
/// items of a <c>foreach</c> over a <c>List</c>, whose enumerator is a struct.
/// </remarks>
internal sealed class OriginTracker(FunctionUses uses, TrackedCall call)
{
    private readonly Dictionary<long, FieldInfo?> _locals = [];
    private readonly Dictionary<long, FieldInfo?[]> _stacksAtTargets = [];
    private (OpCode Code, object? Operand)[] _steps = [];
    private FieldInfo?[] _stack = [];
    private FieldInfo? _result;

    /// <summary>Yields each call of a method outside .NET. The caller reads that method before it asks for the next.</summary>
    public IEnumerable<TrackedCall> Read()
    {
        _steps = uses.Methods[call.Method] = [.. MethodCode.Resolved(call.Method)];
        var ends = MethodCode.EndsOfInstructions(call.Method);
        foreach (var (at, (code, operand)) in _steps.Index())
        {
            var (pops, pushes) = MethodCode.EffectOf(code, operand);
            var taken = Pop(pops);
            var inner = CallOf(code, operand, taken);
            if (inner is not null)
            {
                uses.Note(inner);
                if (!IsPlatform(inner))
                    yield return inner;
            }

            var origin = inner is null ? Apply(at, taken) : ResultOf(inner);
            _stack = [.. _stack, .. Enumerable.Repeat(origin, pushes)];
            Branch(code, operand, ends[at]);
        }

        uses.Results[call.Key] = _result;
        if (MethodCode.AsyncBodyOf(call.Method) is { } body)
            yield return new(body, []);
    }

    /// <summary>The number of an argument or a local: the operand of <c>ldloc.s 4</c>, or the last character of <c>ldloc.2</c>.</summary>
    private static long SlotOf(OpCode code, object? operand) => operand as long? ?? (code.Name![^1] - '0');

    private static bool IsPlatform(TrackedCall inner) => PlanWriter.IsPlatform(inner.Method.DeclaringType!.Assembly);

    private static FieldInfo?[] Merge(FieldInfo?[] stack, FieldInfo?[]? other) =>
        other is null ? stack : [.. other.Select((origin, i) => origin ?? stack.ElementAtOrDefault(i))];

    /// <summary>Takes values in the order in which they were pushed.</summary>
    private FieldInfo?[] Pop(int count)
    {
        // No instruction pushes the exception with which a catch block begins, so its first "stloc" or "pop" finds an empty stack.
        var missing = new FieldInfo?[Math.Max(0, count - _stack.Length)];
        FieldInfo?[] taken = [.. missing, .. _stack.TakeLast(count)];
        _stack = [.. _stack.SkipLast(count)];
        return taken;
    }

    /// <summary>
    /// Passes the stack along a forward branch. Where two paths meet, a value has the first origin that either gave it. For
    /// <c>(flag ? list : null).Clear()</c>:
    /// <code>
    ///     brtrue A
    ///     ldnull        null
    ///     br B          passes null to B
    /// A:  ldsfld list   list
    /// B:  call Clear    list, merged with null
    /// </code>
    /// </summary>
    /// <param name="code">The instruction.</param>
    /// <param name="operand">For a branch, the distance from <paramref name="next"/> to its target.</param>
    /// <param name="next">The offset of the next instruction.</param>
    private void Branch(OpCode code, object? operand, int next)
    {
        if (code.OperandType is OperandType.InlineBrTarget or OperandType.ShortInlineBrTarget)
        {
            var target = next + (long)operand!;
            _stacksAtTargets[target] = Merge(_stack, _stacksAtTargets.GetValueOrDefault(target));
        }

        var fallsThrough = code.FlowControl is not (FlowControl.Branch or FlowControl.Return or FlowControl.Throw);
        _stack = Merge(fallsThrough ? _stack : [], _stacksAtTargets.GetValueOrDefault(next));
    }

    private TrackedCall? CallOf(OpCode code, object? operand, FieldInfo?[] taken) => (code.Name, operand) switch
    {
        ("call" or "callvirt", MethodBase called) => new(called, taken),
        ("newobj", MethodBase called) => new(called, [null, .. taken]),

        // Creating a delegate counts as calling it. Its target is on the stack: "ldsfld log; ldftn Write; newobj Action".
        ("ldftn" or "ldvirtftn", MethodBase called) => new(called, [called.IsStatic ? null : _stack.LastOrDefault()]),
        _ => null,
    };

    /// <summary>Applies an instruction that calls nothing. Returns the origin of the value that it pushes.</summary>
    private FieldInfo? Apply(int at, FieldInfo?[] taken)
    {
        var (code, operand) = _steps[at];

        // The part before the dot is the same for all forms of an instruction, such as "stelem.i4" and "stelem.ref".
        return (code.Name!.Split('.')[0], operand) switch
        {
            ("ldarg", _) => call.Arguments.ElementAtOrDefault((int)SlotOf(code, operand)),
            ("ldloc", _) => _locals.GetValueOrDefault(SlotOf(code, operand)),
            ("stloc", _) => _locals[SlotOf(code, operand)] = taken[0],
            ("ret", _) => _result ??= _stack.LastOrDefault(),
            ("ldsfld" or "ldsflda", FieldInfo field) => Static(field),
            ("ldfld" or "ldflda", FieldInfo field) when uses.Captured.Contains(field) => field,
            ("ldfld" or "ldflda", FieldInfo field) => uses.Hoisted.GetValueOrDefault(field) ?? taken[0],
            ("stfld" or "stsfld", FieldInfo field) => Store(at, field, taken),
            ("stelem" or "stind" or "stobj" or "initobj", _) => Change(taken[0]),
            ("ldelem" or "ldelema" or "ldind" or "ldobj" or "castclass" or "isinst" or "box" or "dup", _) => taken[0],
            _ => null,
        };
    }

    private FieldInfo? ResultOf(TrackedCall inner)
    {
        if (!IsPlatform(inner))
            return uses.Results.GetValueOrDefault(inner.Key);

        foreach (var origin in PlatformCalls.Changed(inner))
            Change(origin);

        if (PlatformCalls.FilledCache(inner) is { } cache)
            uses.Caches[cache] = inner.Method;

        return PlatformCalls.ResultOf(inner);
    }

    private FieldInfo? Static(FieldInfo field)
    {
        var isOwnedByTool = field.DeclaringType!.Name[0] == '<' || field.IsDefined(typeof(GeneratedCodeAttribute));
        if (isOwnedByTool || field.IsDefined(typeof(ThreadStaticAttribute)) || PlanWriter.IsPlatform(field.Module.Assembly))
            return null;

        if (!uses.Statics.Contains(field))
            uses.Statics.Add(field);

        return field;
    }

    private FieldInfo? Store(int at, FieldInfo field, FieldInfo?[] taken)
    {
        if (uses.Captured.Contains(field))
            return Change(field);

        if (field.DeclaringType!.Name[0] == '<')
            return uses.Hoisted[field] = taken[^1];

        if (!FillsOnFirstUse(at, field))
            return Change(field.IsStatic ? Static(field) : taken[0]);

        uses.Caches[field] = call.Method;
        return null;
    }

    /// <summary>
    /// Whether a store follows a test of the same field for null, in one of these forms:
    /// <code>
    /// _table ??= new()            if (_table == null) _table = new(), in a debug build
    ///
    /// ldsfld _table               ldsfld _table
    /// dup                         ldnull
    /// brtrue END                  ceq; stloc; ldloc; brfalse END
    /// pop; newobj; dup            newobj
    /// stsfld _table               stsfld _table
    /// </code>
    /// </summary>
    private bool FillsOnFirstUse(int at, FieldInfo field)
    {
        var before = _steps[..at].Where(step => step.Code != OpCodes.Dup && step.Code != OpCodes.Nop).ToArray();
        var isTested = before.Zip(before.Skip(1)).Any(pair => field.Equals(pair.First.Operand) && TestsForNull(pair.Second.Code));

        // "_first ??= line" keeps an item, and each silo would keep another one.
        var isSameEverywhere = call.Method.GetParameters() is [] || before[^1].Code == OpCodes.Newobj;
        return !field.FieldType.IsValueType && isTested && isSameEverywhere;

        static bool TestsForNull(OpCode code) => code == OpCodes.Ldnull || code.FlowControl == FlowControl.Cond_Branch;
    }

    private FieldInfo? Change(FieldInfo? origin)
    {
        if (origin is not null)
            uses.Changed.Add(origin);

        return null;
    }
}
