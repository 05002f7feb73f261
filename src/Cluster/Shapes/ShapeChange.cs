using System.Reflection;

namespace Cluster.Shapes;

/// <summary>How values are stored. Each form adds its own limits or allowances to the rule of <see cref="ShapeChange"/>.</summary>
internal enum StoredForm
{
    /// <summary>Serialized by pipeline codecs, which do no conversion. Compatibility is checked per type, not per value.</summary>
    Row,

    /// <summary>Serialized by Orleans, which widens numbers. A member with an <c>[Id]</c> may be renamed.</summary>
    Owned,

    /// <summary>Serialized by Orleans, for programs that each have their own class. It may also lack members, or have more.</summary>
    Shared,
}

/// <summary>
/// The rule for a value that was stored with one shape and is read with another. Enum members and properties are carried over by name, and
/// a new property gets its default. Anything else is a <see cref="Difference"/>. Not thread-safe.
/// </summary>
internal sealed class ShapeChange
{
    private readonly Dictionary<(int, int), ShapeChange> _parts = [];
    private readonly Dictionary<(int, int), Dictionary<int, int>> _matches = [];
    private readonly HashSet<(int, int)> _compared = [];
    private readonly StoredForm _form;

    public ShapeChange(TypeShape stored, TypeShape own, StoredForm form, int storedPart = 0, int ownPart = 0)
    {
        (Stored, Own, _form) = (stored, own, form);
        Difference = Compare(storedPart, ownPart, "");
    }

    public TypeShape Stored { get; }

    public TypeShape Own { get; }

    /// <summary>The first change that cannot be carried over, or null.</summary>
    public string? Difference { get; }

    /// <summary>The first change that must be carried over, or null if the stored bytes can be read as they are.</summary>
    public string? Carried { get; private set; }

    /// <summary>The first member that a read would drop although its type does not list it as removed, or null.</summary>
    public UnknownMember? Unknown { get; private set; }

    /// <summary>The change of one part.</summary>
    public ShapeChange At(int stored, int own) =>
        _parts.GetValueOrDefault((stored, own)) ?? (_parts[(stored, own)] = new(Stored, Own, _form, stored, own));

    /// <summary>Maps the children of a stored part to their counterparts in the current shape. Omits removed children.</summary>
    public Dictionary<int, int> Match(int stored, int own)
    {
        if (_matches.TryGetValue((stored, own), out var matches))
            return matches;

        var (olds, news) = (Stored.PartsOf(stored).ToList(), Own.PartsOf(own).ToList());
        matches = _matches[(stored, own)] = [];
        Pair((old, next) => old.Name == next.Name && old.Key == next.Key);
        Pair((old, next) => HasSameName(old, next) && !IsReplaced(old, next));
        Pair((old, next) => old.Key == next.Key && (LacksName(old, next) || IsRenamed(old, next)));
        return matches;

        static bool HasSameName(ShapePart old, ShapePart next) =>
            old.Name is not null && (old.Name == next.Name || old.Name == next.Member?.Name);

        static bool LacksName(ShapePart old, ShapePart next) => old.Name is null || next.Name is null;

        // A parameter's position is no sign of a rename: a new parameter takes the position of the last one if that was removed.
        bool IsRenamed(ShapePart old, ShapePart next) => HasId(old)
            ? !IsRemoved(old, own)
            : _form == StoredForm.Shared && (!IsUsers(own) || old.Name!.Equals(next.Name, StringComparison.OrdinalIgnoreCase));

        void Pair(Func<ShapePart, ShapePart, bool> continues)
        {
            foreach (var old in olds.Where(old => !matches.ContainsKey(old)))
            {
                if (news.Find(next => continues(Stored.Parts[old], Own.Parts[next]) && !matches.ContainsValue(next)) is > 0 and var found)
                    matches.Add(old, found);
            }
        }

        // A fresh [Id] is the documented way to change a member's type. IDs that were only renumbered stay in use.
        bool IsReplaced(ShapePart old, ShapePart next) => _form == StoredForm.Shared && HasId(old) && HasId(next)
            && !olds.Exists(other => Stored.Parts[other].Key == next.Key)
            && (Stored.KindOf(old) != Own.KindOf(next) || !news.Exists(other => Own.Parts[other].Key == old.Key));
    }

    /// <summary>Describes a stored member that has no counterpart in a part of this build. Returns null if it may be dropped.</summary>
    public UnknownMember? UnknownOf(int member, int own) =>
        Stored.Parts[member].Name is { } name && IsUsers(own) && !IsRemoved(Stored.Parts[member], own)
            ? new(Own.Parts[own].Type!, name)
            : null;

    private static string Describe(ShapePart part) => part.Kind switch
    {
        _ when part.Values is not null => $"an enum of {SimpleTypes.NameOf(part.Kind)}",
        ValueKind.Composite => "a class or struct",
        ValueKind.Generic => "a collection or another generic type",
        _ => SimpleTypes.NameOf(part.Kind),
    };

    private static string PathOf(string path, ShapePart parent, ShapePart part) => parent.Kind == ValueKind.Generic
        ? $"{path}<{part.Key}>"
        : $"{path}.{part.Name ?? MemberKey.Describe(part.Key)}".TrimStart('.');

    private bool HasId(ShapePart member) => _form != StoredForm.Row && !MemberKey.IsParameter(member.Key);

    private bool IsUsers(int own) => Own.Parts[own].Type is { } type && TypeShapes.IsUsers(type);

    private bool IsRemoved(ShapePart member, int own) => _form != StoredForm.Row
        && Own.Parts[own].Type!.GetCustomAttributes<RemovedMembersAttribute>().Any(removed => removed.Names.Contains(member.Name));

    private string? Compare(int stored, int own, string path)
    {
        if (TupleNames.Moved(Stored.Parts[stored], Own.Parts[own]) is { } moved)
            return $"the tuple element {$"{path}.{moved}".TrimStart('.')} has moved";

        var (couldBeNull, mayBeNull) = (Stored.Parts[stored].MayBeNull, Own.Parts[own].MayBeNull);
        (stored, own) = (Stored.First(stored), Own.First(own));
        var (old, next, isRow) = (Stored.Parts[stored], Own.Parts[own], _form == StoredForm.Row);
        var what = path.Length == 0 ? "it" : $"member {path}";
        if (!isRow && (old.Kind == ValueKind.Other || next.Kind == ValueKind.Other))
            return null;

        if (isRow ? Describe(old) != Describe(next) : !SimpleTypes.IsReadExactly(old.Kind, next.Kind))
            return $"{what} was {Describe(old)} and is {Describe(next)} here";

        if (old.Detail != next.Detail)
        {
            return old.Kind == ValueKind.Generic ? $"{what} was another generic type"
                : $"{what} had {old.Detail} serialized classes in its hierarchy and has {next.Detail} here";
        }

        var differsInNull = couldBeNull != mayBeNull || (path.Length == 0 && old.Key != next.Key);
        var memberLosesNull = couldBeNull && !mayBeNull && path.Length > 0;
        if (isRow ? differsInNull : memberLosesNull && !SimpleTypes.IsSimple(old.Kind))
            return $"{what} can be null in only one of the two builds";

        if (old.Values is not null && next.Values is not null)
        {
            // Orleans' values are read one by one, so a lost member matters only to a value that has it.
            var members = new EnumMap(old, next);
            Carried ??= members.Change;
            return isRow ? members.Loss : null;
        }

        // A row stores its count of added members in the null marker byte, which a struct lacks.
        if (isRow && !mayBeNull && Own.PartsOf(own).Count() > Stored.PartsOf(stored).Count())
            return $"{what} is a struct and has the new member {Own.Parts[Added(stored, own).First()].Name}";

        if (old.HasParameters is { } had && next.HasParameters == !had)
            Carried ??= $"{what} changed between class and record";

        return !SimpleTypes.IsSimple(old.Kind) && _compared.Add((stored, own)) ? CompareParts(stored, own, path) : null;
    }

    private string? CompareParts(int stored, int own, string path)
    {
        foreach (var index in Stored.PartsOf(stored))
        {
            var old = Stored.Parts[index];
            var place = PathOf(path, Stored.Parts[stored], old);
            if (Match(stored, own).TryGetValue(index, out var next))
            {
                if (old.Key != Own.Parts[next].Key || old.IsAdded)
                    Carried ??= $"member {place} has moved";

                if (Compare(index, next, place) is { } inner)
                    return inner;
            }
            else if (CompareMissing(index, stored, own, place) is { } difference)
            {
                return difference;
            }
        }

        foreach (var added in Added(stored, own).Select(index => Own.Parts[index]))
        {
            var place = PathOf(path, Own.Parts[own], added);
            var owner = Own.Parts[own].Type;
            if (_form != StoredForm.Shared && added.Default is null && !MemberDefaults.TryGet(owner, added.Member, out _))
                return $"member {place} is new and has no default";

            Carried ??= _form == StoredForm.Row || MemberDefaults.MissedByOrleans(owner, added.Member) is not null
                ? $"member {place} is new"
                : null;
        }

        return null;
    }

    private string? CompareMissing(int member, int stored, int own, string place)
    {
        var old = Stored.Parts[member];
        var successor = Added(stored, own).Select(index => Own.Parts[index]).FirstOrDefault(added => added.Key == old.Key).Name;
        Unknown ??= UnknownOf(member, own);
        if (IsRemoved(old, own))
        {
            Carried ??= successor is null ? null : $"member {place} was replaced";
            return null;
        }

        return _form != StoredForm.Shared ? $"member {place} was removed or renamed"
            : successor is null ? null
            : $"member {place} was removed or renamed, and {successor} has its position. Put [RemovedMembers(\"{old.Name}\")] on "
                + $"{TypeShapes.NameOf(Own.Parts[own].Type!)}, or [property: StoredName(\"{old.Name}\")] on {successor}";
    }

    /// <summary>Returns the parts that have no counterpart in the stored shape.</summary>
    public IEnumerable<int> Added(int stored, int own) => Own.PartsOf(own).Except(Match(stored, own).Values);
}
