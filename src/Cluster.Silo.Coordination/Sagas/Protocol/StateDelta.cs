using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// A reverse delta of the user's state. A saga stores its latest state in full and reconstructs earlier states from it. Steps mostly fill
/// in empty members, so a reverse delta is smaller than a forward one.
/// </summary>
/// <param name="Before">
/// The old values of the changed and removed members, as a JSON object. The whole old state if either state is not an object.
/// </param>
/// <param name="Added">The names of the added members, or null if <paramref name="Before"/> is the whole state.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.StateDelta")]
internal sealed record StateDelta([property: Id(0)] string Before, [property: Id(1)] IReadOnlyList<string>? Added)
{
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the delta between two states, or null if they are equal.</summary>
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

    /// <summary>Returns the new values of the changed members, given the state after the step. A removed member is null.</summary>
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
