using System.Globalization;
using System.Reflection;

namespace Cluster.Shapes;

/// <summary>Maps numeric values between two versions of an enum by member name.</summary>
internal sealed class EnumMap
{
    private readonly Dictionary<long, long> _numbers = [];
    private readonly Dictionary<long, string> _lost = [];
    private readonly HashSet<long> _named;
    private readonly bool _isFlags;
    private readonly bool _hasMoved;

    public EnumMap(ShapePart from, ShapePart to)
    {
        var targets = to.Values!;
        (_named, _isFlags) = ([.. targets.Values], from.IsFlags || (to.IsFlags && from.Values!.Values.All(IsFlag)));
        HashSet<long> taken = [];
        foreach (var names in from.Values!.GroupBy(member => member.Value, member => member.Key))
        {
            var numbers = names.Where(targets.ContainsKey).Select(name => targets[name]).Distinct().ToList();
            var member = $"the enum member {names.First()}";
            if (numbers is [var number])
            {
                _numbers.Add(names.Key, number);
                _hasMoved |= number != names.Key;
                Change ??= number != names.Key ? $"{member} has another number" : null;
                Loss ??= taken.Add(number) ? null : $"{member} now equals another one";
            }
            else
            {
                _lost.Add(names.Key, numbers.Count == 0 ? $"{member} was removed or renamed" : $"{member} no longer equals its alias");
                Loss ??= _lost[names.Key];
            }
        }

        if (_hasMoved && from.IsFlags != to.IsFlags)
            Loss ??= "an enum has other numbers, and is [Flags] in only one of the builds";

        Change ??= Loss;
    }

    /// <summary>Describes the first member that does not keep its number, or null.</summary>
    public string? Change { get; }

    /// <summary>Describes the first member that does not round-trip, or null.</summary>
    public string? Loss { get; }

    /// <summary>Adds the members of an enum to its part. Combinations of flags are left out, because they follow from the others.</summary>
    public static ShapePart Describe(ShapePart part, Type type)
    {
        var members = type.GetFields(BindingFlags.Public | BindingFlags.Static)
            .ToDictionary(member => member.Name, member => NumberOf(member.GetRawConstantValue()!));
        var bits = members.Values.Where(IsFlag).Aggregate(0L, (all, bit) => all | bit);
        var isFlags = type.IsDefined(typeof(FlagsAttribute));
        return part with
        {
            IsFlags = isFlags,
            Values = members.Where(member => !isFlags || IsFlag(member.Value) || (member.Value & ~bits) != 0).ToDictionary(),
        };
    }

    /// <summary>The bits of an integer or an enum, without sign extension.</summary>
    public static long NumberOf(object value) => Convert.GetTypeCode(value) switch
    {
        TypeCode.SByte => (byte)(sbyte)value,
        TypeCode.Int16 => (ushort)(short)value,
        TypeCode.Int32 => (uint)(int)value,
        TypeCode.UInt64 => (long)(ulong)value,
        _ => Convert.ToInt64(value, CultureInfo.InvariantCulture),
    };

    /// <summary>Numbers the members of <paramref name="own"/> so that those of <paramref name="stored"/> keep their numbers.</summary>
    public static Dictionary<string, long> Extend(ShapePart stored, ShapePart own)
    {
        var numbers = new EnumMap(stored, own)._numbers.ToDictionary(pair => pair.Value, pair => pair.Key);
        var all = own.Values!.Values;

        // A new member keeps its number if that is free. Otherwise it takes one that an old member has moved to.
        foreach (var added in all.Except(numbers.Keys).OrderBy(numbers.ContainsValue).ToList())
            numbers.Add(added, all.Prepend(added).First(number => !numbers.ContainsValue(number)));

        return own.Values.ToDictionary(member => member.Key, member => numbers[member.Value]);
    }

    /// <exception cref="InvalidCastException">The other version has no number with the same meaning.</exception>
    public long Translate(long number)
    {
        if (_numbers.TryGetValue(number, out var translated))
            return translated;

        if (_lost.TryGetValue(number, out var loss))
            throw new InvalidCastException($"{loss}.");

        if (_isFlags && !IsFlag(number))
            return Translate(number & -number) | Translate(number & (number - 1));

        var isNoFlag = _isFlags && number == 0;
        return _hasMoved && _named.Contains(number) && !isNoFlag
            ? throw new InvalidCastException($"the enum value {number} has no name, and means a member in another build.")
            : number;
    }

    private static bool IsFlag(long number) => (number & (number - 1)) == 0;
}
