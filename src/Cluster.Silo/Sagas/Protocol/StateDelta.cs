using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// What a step changed of the user's state, as the way back: a saga keeps its last state whole, and the earlier ones are found from it. A
/// step mostly fills in what was empty, so that this is shorter than the way forward.
/// </summary>
/// <param name="Before">
/// The earlier values of the members that were changed or removed, as a JSON object; the whole earlier state when one of both is no object.
/// </param>
/// <param name="Added">The members that came anew; null when <paramref name="Before"/> is the whole state.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.StateDelta")]
internal sealed record StateDelta([property: Id(0)] string Before, [property: Id(1)] IReadOnlyList<string>? Added)
{
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The difference of two states; null when there is none.</summary>
    public static StateDelta? Between(string before, string after)
    {
        var (old, now) = (JsonNode.Parse(before), JsonNode.Parse(after));
        if (JsonNode.DeepEquals(old, now))
            return null;
        if (old is not JsonObject was || now is not JsonObject @is)
            return new StateDelta(before, null);
        var changed = was.Where(member => !@is.TryGetPropertyValue(member.Key, out var value) || !JsonNode.DeepEquals(member.Value, value));
        return new StateDelta(
            Text(new JsonObject(changed.Select(member => KeyValuePair.Create(member.Key, member.Value?.DeepClone())))),
            [.. @is.Where(member => !was.ContainsKey(member.Key)).Select(member => member.Key)]);
    }

    /// <summary>The state before the step, given the one after it.</summary>
    public string Undo(string after)
    {
        if (Added is null || JsonNode.Parse(after) is not JsonObject state)
            return Before;
        foreach (var added in Added)
            state.Remove(added);
        foreach (var (name, value) in JsonNode.Parse(Before)!.AsObject())
            state[name] = value?.DeepClone();
        return Text(state);
    }

    /// <summary>What the step made of the members that it changed, given the state after it. Of a removed one that is null.</summary>
    public string Result(string after)
    {
        if (Added is null || JsonNode.Parse(after) is not JsonObject state)
            return after;
        var names = JsonNode.Parse(Before)!.AsObject().Select(member => member.Key).Concat(Added).ToHashSet(StringComparer.Ordinal);
        var changed = state.Where(member => names.Contains(member.Key)).Select(member => member.Key).ToList();
        return Text(
            new JsonObject(changed.Concat(names.Except(changed)).Select(name => KeyValuePair.Create(name, state[name]?.DeepClone()))));
    }

    private static string Text(JsonNode node) => node.ToJsonString(Plain);
}
