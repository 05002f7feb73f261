using System.ComponentModel;
using System.Text.Json;

namespace Cluster.Dashboard.Api;

/// <summary>A saga to be started.</summary>
internal sealed record StartSaga
{
    [Description("The saga's name, see /api/sagas/kinds.")]
    public required string Kind { get; init; }

    [Description("The saga's ID; a new one by default. If the ID exists, nothing is started.")]
    public string? Id { get; init; }

    [Description("The initial state, in the shape of the saga's state class; an empty object by default.")]
    public JsonElement State { get; init; }
}
