using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Hashes the calls of aggregates that a group's function makes: the aggregate, its selector's code, and the variables that the selector
/// reads. A folded aggregate is right if each item has made the same call as the whole group. All silos compute the same hashes.
/// </summary>
internal sealed class CallHashes
{
    private const BindingFlags OwnFields = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.DeclaredOnly;
    private const int ManyValues = 32;

    // An iterator may never end.
    private const int MaxLazyItems = 1000;
    private static readonly ConditionalWeakTable<Delegate, GroupFunction> Functions = [];
    private static readonly ConditionalWeakTable<MethodInfo, Selector> Selectors = [];
    private static readonly ConditionalWeakTable<Type, Layout> Layouts = [];

    // A large object that outlives a run of the function, such as a lookup table, is hashed only once.
    private static readonly ConditionalWeakTable<object, Remembered> Large = [];
    private readonly HashSet<object> _open = new(ReferenceEqualityComparer.Instance);
    private readonly FieldInfo[] _assigned = [];
    private object? _run;
    private long _values;

    public CallHashes(Delegate function, Flow flow)
    {
        (AreNeeded, WrittenCalls, _assigned, var version) = Functions.GetValue(function, _ => new(
            !FixedCalls.AreIn(function.Method),
            GroupCalls.Count(function),
            [.. MethodCode.Resolved(function.Method).Where(step => step.Code == OpCodes.Stsfld && !FixedCalls.IsCache(step.Operand))
                .Select(step => (FieldInfo)step.Operand!)],
            new(() => new CallHashes().OfFunction(function))));
        Version = flow.IsOrdered || !AreNeeded ? 0 : version.Value;
    }

    private CallHashes()
    {
    }

    /// <summary>False if the function's code shows that it always makes the same calls, unless it throws.</summary>
    public bool AreNeeded { get; }

    /// <inheritdoc cref="GroupCalls.Count"/>
    public int WrittenCalls { get; }

    /// <summary>A stream can keep its state when the function or its captured values change. Only hashes of one version compare.</summary>
    public ulong Version { get; }

    /// <summary>Call it before each run of the function.</summary>
    public void Begin() => _run = null;

    public ulong Of(string aggregate, Delegate? selector)
    {
        _open.Clear();
        return Mix(OfText(aggregate), selector is null ? 0 : OfFunction(selector));
    }

    public static ulong Mix(ulong hash, ulong value) => Math.BigMul((hash * 31) + value + 1, 0x9E3779B97F4A7C15, out var low) ^ low;

    public static ulong OfText(ReadOnlySpan<char> text)
    {
        var hash = 1UL;
        foreach (var letter in text)
            hash = Mix(hash, letter);

        return hash;
    }

    private static Selector Read(MethodInfo method)
    {
        var reached = MethodListing.Reached(method, called => called.Module == method.Module || GroupCalls.TakesGroup(called));
        var bounds = reached.SelectMany(MethodCode.Resolved).Where(FixedCalls.Asks).Select(step => (MethodInfo)step.Operand!);
        return new(
            reached.Aggregate(0UL, (hash, called) => Mix(hash, (uint)MethodListing.NumberOf(called))),
            [.. reached.SelectMany(called => MethodCode.FieldsUsed(called) ?? [])],
            [.. bounds.Where(getter => getter.IsSpecialName)]);
    }

    private static Layout LayoutOf(Type type) => Layouts.GetValue(type, type => new(
        MethodCode.IsClosure(type), GroupCalls.IsGroup(type), type.IsArray || PlanWriter.IsPlatform(type.Assembly),
        [
            .. type.GetFields(OwnFields).Where(field => !field.Name.StartsWith("<>9", StringComparison.Ordinal))
                .OrderBy(field => field.Name, StringComparer.Ordinal),
            .. type.BaseType is { } parent ? LayoutOf(parent).Fields : [],
        ]));

    private ulong OfFunction(Delegate function)
    {
        var selector = Selectors.GetValue(function.Method, Read);
        return OfFields(Mix(selector.Code, OfValue(function.Target, selector)), null, _assigned, selector, onlyUsed: true);
    }

    /// <summary>Equal values have one hash, because a group's key may be spelled differently from an item's: 1.0 and 1.00.</summary>
    private ulong OfValue(object? value, Selector selector)
    {
        _values++;
        return value switch
        {
            null => 0,
            string text => OfText(text),
            int number => Mix(1, (ulong)number),
            long number => Mix(1, (ulong)number),
            double number => double.IsNaN(number) ? 1 : Mix(1, BitConverter.DoubleToUInt64Bits(number == 0 ? 0 : number)),
            float number => OfValue((double)number, selector),
            decimal number => OfText(number.ToString("G29", CultureInfo.InvariantCulture)),
            DateTime time => Mix(1, (ulong)time.Ticks),
            DateTimeOffset time => Mix(1, (ulong)time.UtcTicks),
            IConvertible other => OfText(other.ToString(CultureInfo.InvariantCulture)),
            _ => LayoutOf(value.GetType()) switch
            {
                { IsClosure: true } closure => OfFields(1, value, closure.Fields, selector, onlyUsed: true),
                { IsGroup: true } => selector.Bounds is [] ? 1 : OfBounds(value, selector),
                var layout => OfObject(value, layout, selector),
            },
        };
    }

    private ulong OfBounds(object group, Selector selector) =>
        OfItems(selector.Bounds.Select(getter => getter.Invoke(group, null)), selector);

    private ulong OfObject(object value, Layout layout, Selector selector)
    {
        if (Large.TryGetValue(value, out var known) && known.Run != _run)
            return known.Hash;

        if (!_open.Add(value))
            return 1;

        RuntimeHelpers.EnsureSufficientExecutionStack();
        var (before, type) = (_values, value.GetType());
        var hash = value switch
        {
            Delegate function => OfFunction(function),
            IEnumerable lazy when type is { Name: ['<', ..] } or { Namespace: "System.Linq" } =>
                OfItems(lazy.Cast<object>().Take(MaxLazyItems), selector),
            IEnumerable items when layout.IsPlatform => OfItems(items, selector),

            // The fields of a Regex or a CultureInfo hold caches, which differ between silos.
            _ when layout.IsPlatform && IsHashedAsText(type) =>
                OfText(Convert.ToString(value, CultureInfo.InvariantCulture)),
            _ => OfFields(type.Name[0] == '<' ? 1 : OfText(type.Name), value, layout.Fields, selector, onlyUsed: false),
        };
        _open.Remove(value);
        if (_values - before > ManyValues)
            Large.AddOrUpdate(value, new(_run ??= new(), hash));

        return hash;
    }

    private static bool IsHashedAsText(Type type) => type.IsPrimitive || !(type.IsValueType || type.IsGenericType);

    private ulong OfItems(IEnumerable items, Selector selector)
    {
        // The order in a set or a dictionary may differ between silos.
        var isUnordered = items is IDictionary || items.GetType().Name.Contains("Set", StringComparison.Ordinal);
        var hash = 1UL;
        foreach (var item in items)
            hash = isUnordered ? hash + Mix(1, OfValue(item, selector)) : Mix(hash, OfValue(item, selector));

        return hash;
    }

    private ulong OfFields(ulong hash, object? owner, FieldInfo[] fields, Selector selector, bool onlyUsed)
    {
        foreach (var field in fields)
        {
            if (!onlyUsed || selector.Fields.Contains(MethodCode.Definition(field)))
                hash = Mix(hash, OfValue(field.GetValue(owner), selector));
        }

        return hash;
    }

    private sealed record GroupFunction(bool NeedsHashes, int WrittenCalls, FieldInfo[] AssignedStatics, Lazy<ulong> Version);

    /// <summary>A hash of a selector's code, the fields that it uses, and the properties of a window that it reads.</summary>
    private sealed record Selector(ulong Code, HashSet<(Module Module, int Token)> Fields, MethodInfo[] Bounds);

    private sealed record Layout(bool IsClosure, bool IsGroup, bool IsPlatform, FieldInfo[] Fields);

    private sealed record Remembered(object Run, ulong Hash);
}
