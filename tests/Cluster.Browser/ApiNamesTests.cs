using System.Net.Http.Json;
using System.Text.Json;

namespace Cluster.Browser;

/// <summary>
/// Programs that were written against the released HTTP API keep working: its routes, parameters and fields are held against the OpenAPI
/// document that the dashboard serves.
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
