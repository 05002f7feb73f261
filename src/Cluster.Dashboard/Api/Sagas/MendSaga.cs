using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>What an operator does to a saga.</summary>
/// <param name="Reason">Why.</param>
/// <param name="Step">The step.</param>
/// <param name="By">Who.</param>
internal sealed record MendSaga(
    [property: JsonRequired, Description("Why; kept with the saga.")] string Reason,
    [property: Description("The step. Needed to skip; to retry, all that wait by default.")] string? Step = null,
    [property: Description("Who; kept with the saga.")] string? By = null);
