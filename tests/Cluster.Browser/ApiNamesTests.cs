using System.Net.Http.Json;
using System.Text.Json;

namespace Cluster.Browser;

/// <summary>
/// Checks that the dashboard's OpenAPI document still has every released route, parameter and field, so that existing programs keep
/// working.
/// </summary>
public sealed class ApiNamesTests(LoneDashboard dashboard) : IClassFixture<LoneDashboard>
{
    [Fact]
    public async Task RoutesAndFields_ThatWereReleased_AreThere()
    {
        var answer = await dashboard.GetAsync("/openapi/v1.json", LoneDashboard.Token);

        ReleasedNames.Read("http-api.txt")
            .AssertKept(ApiNames.Of(await answer.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken)));
    }
}
