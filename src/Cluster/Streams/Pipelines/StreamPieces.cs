using System.Reflection;
using System.Reflection.Emit;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// Describes the pieces of a pipeline without anything that differs between two builds of the same code. The hashes are stored, so what
/// goes into them must not change.
/// </summary>
internal static class StreamPieces
{
    /// <summary>The settings that name a source or a sink. Others may hold passwords.</summary>
    private static readonly string[] Naming = ["Path", "Table", "Topic", "Prefix", "Name"];

    public static StreamPiece[] Of(StreamCode code) =>
    [
        .. code.Sources.Cast<Node>().Select((node, i) => TableSources.DescribeSource(code, i, Source(node, i))),
        .. Enumerable.Range(1, code.Tasks - 1)
            .Select(task => TableSources.DescribeState(code, task, State((Node)code.NodeOf(task), task - 1))),
        .. code.Outputs.Cast<Node>().Select(Sink),
        .. code.Views.Select(view => view.Settings.Name)
            .Select((name, i) => new StreamPiece(PieceKind.View, $"view {name}", Hash("view", name), "", i, name)),
    ];

    /// <summary>What people call a source, a sink or an operator with state.</summary>
    public static string TitleOf(Node node) => node is IGatheringNode ? State(node, 0).Title : $"{KindOf(node)} {NameOf(node)}".TrimEnd();

    /// <summary>Tells a type from those that the codecs write otherwise.</summary>
    public static byte[] FormOf(Type type) => Convert.FromHexString(Hash(ShapeOf(type, [])))[..sizeof(int)];

    /// <summary>Whether an operator is a group that asks for no aggregate but <c>Min</c> and <c>Max</c>.</summary>
    public static bool HasOnlyExtremes(Node node) => OperatorOf(node) == "group" && !AggregatesOf(node.Parts.Functions[1].Method)
        .Any(aggregate => aggregate.Split(' ')[0] is nameof(Group<,>.Count) or nameof(Group<,>.Sum) or nameof(Group<,>.Average));

    private static StreamPiece Source(Node node, int slot) => new(
        PieceKind.Source, $"source {TitleOf(node)}", Hash(KindOf(node), node.Parts.Settings), "", slot,
        KindOf(node) == nameof(PushedEvents<>) || node is IEventNode { Source: SqlSource { Kind: SqlSourceKind.Pushed } }
            ? NameOf(node)
            : null);

    private static StreamPiece Sink(Node node, int slot)
    {
        // The titles of a CSV file are written once.
        var row = ShapeOf(TypesOf(node)[0], []);
        return new(
            PieceKind.Sink, $"sink {TitleOf(node)}",
            Hash(KindOf(node), node.Parts.Settings, KindOf(node) == nameof(CsvOutput<>) ? row : ""), Hash(row), slot);
    }

    private static StreamPiece State(Node node, int slot)
    {
        if (node is IOperatorNode own)
        {
            return new(PieceKind.State, own.Title, Hash([OperatorOf(node), .. own.Form]), LineageOf(node), slot);
        }

        var (types, functions) = (TypesOf(node), node.Parts.Functions);
        var (title, stored, keys) = OperatorOf(node) switch
        {
            "group" or "windowGroup" => ("GroupBy", types[..1], functions.Take(1)),
            "join" => ("Join", types[..3], functions.Take(2)),
            "top" => ("Top", types[2..3], []),
            "countByKey" => ("CountByKey", types, []),
            "distinct" => ("Distinct", types, []),
            _ => ("Rows", types, Enumerable.Empty<Delegate>()),
        };
        var window = EventTime.WindowsOf((IGatheringNode)node);
        var form = Hash(
        [
            title, window?.Write(), .. stored.Select(type => ShapeOf(type, [])), .. keys.Select(TextOf),
            .. title == "GroupBy" ? AggregatesOf(functions[1].Method) : [], .. (node as ITopNode)?.Form ?? [],
        ]);
        var within = window is null ? "" : $" in {(window.IsSession ? "sessions with gaps" : "windows")} of {new TimeSpan(window.Size)}";
        return new(PieceKind.State, $"{title} of {TypeNames.Of(stored[^1])}{within}", form, LineageOf(node), slot);
    }

    /// <summary>The aggregates that a function asks its group for, with their selectors. What it makes of them is not stored.</summary>
    private static IEnumerable<string> AggregatesOf(MethodBase selector) => GroupCalls.Reached(selector)
        .SelectMany(MethodCode.Resolved)
        .Select(step => step.Operand switch
        {
            MethodBase function when step.Code == OpCodes.Ldftn => MethodListing.Of(function),
            MethodInfo { IsSpecialName: false, DeclaringType: { } type } aggregate when GroupCalls.IsGroup(type) =>
                $"{aggregate.Name} {ShapeOf(aggregate.ReturnType, [])}",

            // The code of a selector in a field is not known here, so no other build counts as equal.
            FieldInfo field when field.FieldType.IsAssignableTo(typeof(Delegate)) && !field.Name.StartsWith('<') =>
                field.Module.ModuleVersionId.ToString(),
            _ => null,
        })
        .OfType<string>();

    private static string LineageOf(Node node) =>
        Hash([OperatorOf(node), node.Parts.Settings, .. node.Parts.Functions.Select(TextOf), .. node.Parts.Inputs.Select(LineageOf)]);

    public static string TextOf(Delegate function) =>
        MethodListing.Of(function.Method) + ValuesOf(new PlanWriter(StreamNames.All).WriteFunction(function).Closure);

    private static string ValuesOf(PlanClosure? closure) =>
        string.Concat(
            closure?.Variables.Select(variable => variable.Value is { } value ? Convert.ToBase64String(value) : ValuesOf(variable.Closure))
                ?? []);

    /// <summary>What decides how the codecs write a type. The name of a record does not.</summary>
    public static string ShapeOf(Type type, params Type[] within) => type switch
    {
        { IsEnum: true } => type.GetEnumUnderlyingType().Name,
        { IsArray: true } => $"{ShapeOf(type.GetElementType()!, within)}[]",
        _ when within.Contains(type) => $"^{Array.IndexOf(within, type)}",
        _ when PlanWriter.IsPlatform(type.Assembly) =>
            $"{type.Name}<{string.Join(',', type.GetGenericArguments().Select(argument => ShapeOf(argument, within)))}>",
        _ => $"{type.IsValueType}({string.Join(',', MemberShapes(type, within))})",
    };

    private static IEnumerable<string> MemberShapes(Type type, Type[] within) =>
        RecordShape.Of(type).Members.Select(member => $"{member.Name} {ShapeOf(RecordShape.TypeOf(member), [.. within, type])}");

    private static Type[] TypesOf(Node node) => node.GetType().GetGenericArguments();

    private static string OperatorOf(Node node) => StreamNames.All.Operators.First(named => named.Value.Name == node.GetType().Name).Key;

    private static string KindOf(Node connector) => TypesOf(connector)[1].Name.Split('`')[0];

    private static string? NameOf(Node connector) =>
        Naming.Select(key => (string?)JsonNode.Parse(connector.Parts.Settings!)![key]).FirstOrDefault(name => name is not null);

    private static string Hash(params string?[] parts) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 12);
}
