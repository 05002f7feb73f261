using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>An operator's intervention in a saga.</summary>
/// <param name="Reason">The reason, which is stored with the saga.</param>
/// <param name="Step">The step's name.</param>
/// <param name="By">The operator's name.</param>
internal sealed record MendSaga(
    [property: JsonRequired, Description("Why; kept with the saga.")] string Reason,
    [property: Description("The step. Needed to skip; to retry, all that wait by default.")] string? Step = null,
    [property: Description("Who; kept with the saga.")] string? By = null);
