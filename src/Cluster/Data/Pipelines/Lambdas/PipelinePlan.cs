using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cluster.Data.Pipelines;

/// <summary>
/// The wire format of a pipeline. Types and functions are identified by metadata tokens in specific builds of the user's assemblies.
/// </summary>
internal sealed record PipelinePlan(IReadOnlyList<PlanAssembly> Assemblies, PlanNode Root)
{
    /// <summary>How the result file is written, by a name of <see cref="ItemFormats"/>; null when the items go to the program.</summary>
    public string? Format { get; init; }

    /// <summary>Whether the silos run the word count's mapper in place of the first stage.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CountsWords { get; init; }

    /// <summary>The static fields that the functions use, or null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<PlanStatic>? Statics { get; init; }

    /// <summary>The culture of the functions, or null for the invariant one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlanCulture? Culture { get; init; }

    private static readonly JsonSerializerOptions Compact = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    /// <inheritdoc cref="PlanCulture.Create" path="/exception"/>
    public CultureInfo CreateCulture() => Culture?.Create() ?? CultureInfo.InvariantCulture;

    public string Write() => JsonSerializer.Serialize(this, Compact);

    public static PipelinePlan Read(string text) => JsonSerializer.Deserialize<PipelinePlan>(text)!;
}

/// <summary>A user assembly.</summary>
/// <param name="Name">Its simple name.</param>
/// <param name="Build">Its module version ID.</param>
internal sealed record PlanAssembly(string Name, Guid Build);

/// <summary>An operator and its inputs.</summary>
internal sealed record PlanNode(
    string Operator, IReadOnlyList<PlanType> Types, IReadOnlyList<PlanFunction> Functions, string? Settings,
    IReadOnlyList<PlanNode> Inputs)
{
    /// <summary>Whether the keys contain <c>DateTime</c> values that are compared without their kinds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoresKinds { get; init; }

    /// <summary>The name that identifies a stream operator's state across builds, or null.</summary>
    public string? StateName { get; init; }

    /// <summary>Whether this node or one below it is an operator of this name.</summary>
    public bool Uses(string name) => Operator == name || Inputs.Any(input => input.Uses(name));

    /// <summary>The sources below this node, in the order in which they are numbered.</summary>
    public IEnumerable<(string Kind, SourceSettings Settings)> Sources() => Inputs.Count > 0
        ? Inputs.SelectMany(input => input.Sources())
        : [(Operator, JsonSerializer.Deserialize<SourceSettings>(Settings!)!)];
}

/// <summary>References a well-known type by name, or a user type by assembly and metadata token.</summary>
internal sealed record PlanType(string? Name, int? Assembly, int Number, IReadOnlyList<PlanType>? Arguments);

/// <summary>A user function: a method and its captured variables.</summary>
internal sealed record PlanFunction(
    PlanType Type, int Assembly, int Number, PlanType Declaring, IReadOnlyList<PlanType>? Arguments, PlanClosure? Closure);

/// <summary>The object that the compiler made for captured variables.</summary>
internal sealed record PlanClosure(PlanType Type, IReadOnlyList<PlanVariable> Variables);

/// <summary>A static field as the program has it. See <see cref="StaticFields"/>.</summary>
/// <param name="Declaring">Its type.</param>
/// <param name="Name">Its name.</param>
/// <param name="Hash">A hash of its value.</param>
/// <param name="Value">The value, or null if it cannot be sent.</param>
/// <param name="Getter">The token of the method that fills the field on first use, or null.</param>
/// <param name="Packages">The assemblies whose private fields the hash leaves out.</param>
internal sealed record PlanStatic(PlanType Declaring, string Name, ulong Hash, byte[]? Value, int? Getter, string[] Packages);

/// <summary>A captured variable with its value, or an outer block's variables.</summary>
internal sealed record PlanVariable(string Name, byte[]? Value, PlanClosure? Closure);
