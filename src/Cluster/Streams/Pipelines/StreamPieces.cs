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
            .Select(task => TableSources.DescribeState(code, task, State(code, task))),
        .. code.Outputs.Cast<Node>().Select(Sink),
        .. code.Views.Select(view => view.Settings.Name)
            .Select((name, i) => new StreamPiece(PieceKind.View, $"view {name}", Hash("view", name), "", i, name)),
    ];

    /// <summary>The display name of a source, a sink or a stateful operator.</summary>
    public static string TitleOf(Node node) => node is IGatheringNode
        ? StateOf(node).Title + (node.Parts.StateName is { } name ? $" named {name}" : "")
        : $"{KindOf(node)} {NameOf(node)}".TrimEnd();

    /// <summary>A short hash that distinguishes types with different serialized forms.</summary>
    public static string FormOf(Type type) => Hash(ShapeOf(type, []))[..(2 * sizeof(int))];

    /// <summary>Whether an operator is a group that asks for no aggregate but <c>Min</c> and <c>Max</c>.</summary>
    public static bool HasOnlyExtremes(Node node) => OperatorOf(node) == "group" && !AggregatesOf(node.Parts.Functions[1].Method)
        .Any(aggregate => aggregate.Split(' ')[0]
            is nameof(Group<,>.Count) or nameof(Group<,>.CountDistinct) or nameof(Group<,>.Sum) or nameof(Group<,>.Average));

    private static StreamPiece Source(Node node, int slot) => new(
        PieceKind.Source, $"source {TitleOf(node)}", Hash(KindOf(node), node.Parts.Settings), "", slot,
        KindOf(node) == nameof(PushedEvents<>) || node is IEventNode { Source: SqlSource { Kind: SqlSourceKind.Pushed } }
            ? NameOf(node)
            : null)
    {
        // Only pushed events wait in the cluster.
        Shapes = StoredTypes.Write(
            KindOf(node) == nameof(PushedEvents<>) ? [new StoredType(StoredType.Left, TypesOf(node)[0]) { IsJson = true }] : []),
    };

    private static StreamPiece Sink(Node node, int slot)
    {
        // A CSV file's header is written only once, so the row type is part of the sink's form.
        var row = ShapeOf(TypesOf(node)[0], []);
        return new(
            PieceKind.Sink, $"sink {TitleOf(node)}",
            Hash(KindOf(node), node.Parts.Settings, KindOf(node) == nameof(CsvOutput<>) ? row : ""), Hash(row), slot)
        {
            Shapes = StoredTypes.Write([new StoredType(StoredType.Row, TypesOf(node)[0])]),
        };
    }

    private static StreamPiece State(StreamCode code, int task)
    {
        var node = (Node)code.NodeOf(task);
        var form = StateOf(node).Form;
        var exact = form.Select(part => part switch
        {
            StoredType stored => ShapeOf(stored.Type) + stored.Suffix,
            Type type => ShapeOf(type),
            Delegate key => TextOf(key),
            _ => (string?)part,
        });
        var view = node is IKeptRowsNode ? code.Views.First(view => ((Node)view).Parts.Inputs[0] == node) : null;
        var name = view is null ? node.Parts.StateName : StreamPiece.ViewPrefix + view.Settings.Name;
        return new(PieceKind.State, TitleOf(node), Hash([.. exact]), LineageOf(node), task - 1, name)
        {
            Shapes = StoredTypes.Write([.. form.OfType<StoredType>(), .. OtherTypes(code, task)]),
            Frame = Hash([.. form.Select(part => part is StoredType stored ? stored.Role + stored.Suffix : part as string)]),
            KeyCode = Hash([.. form.OfType<Delegate>().Select(TextOf)]),
            IgnoresKinds = node.Parts.IgnoresKinds,
        };
    }

    /// <summary>An operator's title, and its form as <see cref="IOperatorNode.Form"/> describes it.</summary>
    private static (string Title, object?[] Form) StateOf(Node node)
    {
        if (node is IOperatorNode own)
            return (own.Title, [OperatorOf(node), .. own.Form]);

        var (types, functions) = (TypesOf(node), node.Parts.Functions);
        (string Title, StoredType[] Stored, object?[] Code) state = OperatorOf(node) switch
        {
            "group" or "windowGroup" => ("GroupBy", [new(StoredType.Key, types[0])], [functions[0], .. AggregatesOf(functions[1].Method)]),
            "join" => (
                "Join", [new(StoredType.Left, types[0]), new(StoredType.Right, types[1]), new(StoredType.Key, types[2])],
                [.. functions.Take(2).Select(TextOf)]),
            "top" => ("Top", [new(StoredType.Row, types[2])], [.. ((ITopNode)node).Form]),
            "countByKey" => ("CountByKey", [new(StoredType.Key, types[0])], []),
            "distinct" => ("Distinct", [new(StoredType.Key, types[0])], []),
            _ => ("Rows", [new(StoredType.Row, types[0])], []),
        };
        var window = EventTime.WindowsOf((IGatheringNode)node);
        var within = window is null ? "" : $" in {(window.IsSession ? "sessions with gaps" : "windows")} of {new TimeSpan(window.Size)}";
        return (
            $"{state.Title} of {TypeNames.Of(state.Stored[^1].Type)}{within}",
            [state.Title, window?.Write(), .. state.Stored, .. state.Code]);
    }

    /// <summary>The stored types that the form does not list one by one: those of tops, of extremes and of late events.</summary>
    private static IEnumerable<StoredType> OtherTypes(StreamCode code, int task)
    {
        var node = (Node)code.NodeOf(task);
        var extremes = (OperatorOf(node) is "group" or "windowGroup" ? GroupCalls.Reached(node.Parts.Functions[1].Method) : [])
            .SelectMany(MethodCode.Resolved).Select(step => step.Operand).OfType<MethodInfo>()
            .Where(called => called.IsGenericMethod && GroupCalls.IsGroup(called.DeclaringType))
            .Select((called, index) => new StoredType($"{StoredType.Ranked} {index + 1} ({called.Name})", called.GetGenericArguments()[0]));
        var late = node.Parts.Inputs.Where(input => code.LatenessTaskOf(input) == task && code.KeepsLate(input))
            .Select(input => new StoredType(StoredType.Late, TypesOf(input)[0]) { Name = FormOf(TypesOf(input)[0]) });
        return extremes.Concat(late).Concat((node as ITopNode)?.Types ?? []);
    }

    /// <summary>The aggregates that a function requests from its group, with their selectors. Only these affect the stored state.</summary>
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

    /// <summary>A type as it goes into a form. The plans that 0.3.0 stored say nothing else about their types.</summary>
    private static string ShapeOf(Type type, params Type[] within) => type switch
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

    public static string Hash(params string?[] parts) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 12);
}
