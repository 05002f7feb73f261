using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cluster.Browser;

/// <summary>
/// Tests every operation in the OpenAPI document, so new ones are covered too. There is no cluster, so a valid body gets 503 or 404.
/// </summary>
public sealed partial class RequestBodyTests(LoneDashboard dashboard) : IClassFixture<LoneDashboard>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EveryCall_WithARequiredFieldMisspelt_IsRefusedForThatField()
    {
        using var answer = await dashboard.GetAsync("/openapi/v1.json", LoneDashboard.Token);
        var document = (await answer.Content.ReadFromJsonAsync<JsonNode>(Cancel))!;
        var withoutFields = new List<string>();
        foreach (var (path, methods) in document["paths"]!.AsObject())
        {
            foreach (var (method, call) in methods!.AsObject().Where(call => call.Value!["requestBody"] is not null))
            {
                var name = (string?)call!["requestBody"]!["content"]!["application/json"]?["schema"]!["$ref"];
                var schema = name is null ? null : document["components"]!["schemas"]![name.Split('/')[^1]] as JsonObject;
                if (schema?["required"] is null)
                {
                    withoutFields.Add((string)call["operationId"]!);
                    continue;
                }

                var required = schema["required"]!.AsArray().Select(field => (string)field!).ToList();
                foreach (var missing in required)
                {
                    var body = new JsonObject(required.Select(field => KeyValuePair.Create(
                        field == missing ? $"{field}x" : field, (JsonNode?)ValueFor(schema["properties"]![field]!))));
                    var (status, detail) = await SendAsync(method, Placeholder().Replace(path, "x"), body);

                    Assert.True(status == HttpStatusCode.BadRequest, $"{method} {path} answered {body.ToJsonString()} with {status}.");
                    Assert.Matches($"The body (lacks '{missing}'|has the unknown field '{missing}x')", detail);
                }
            }
        }

        // These take a file, or rows whose fields the model or the stream checks, or optional fields only.
        Assert.Equal(
            ["AcquireLock", "AcquireSharedLock", "Predict", "PublishModel", "PushEvents", "UploadFile"],
            withoutFields.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("PUT", "/api/registers/x", """{"value":null}""")]
    [InlineData("PUT", "/api/registers/x", """{"Value":"120"}""")]
    [InlineData("POST", "/api/sagas", """{"kind":"order"}""")]
    [InlineData("POST", "/api/sagas/x/retry", """{"reason":"why"}""")]
    [InlineData("POST", "/api/sagas/x/cancel", """{"reason":"why","step":null,"by":null}""")]
    [InlineData("POST", "/api/locks/x/break", """{"reason":"why"}""")]
    [InlineData("POST", "/api/register-drill", """{"cutOff":["silo-1"]}""")]
    [InlineData("POST", "/api/streams/x/rewind?TO=2026-01-01", "{}")]
    [InlineData("POST", "/api/sagas", """{"kind":"order","state":{"own":1}}""")]
    [InlineData("POST", "/api/streams/x/events", """{"own":1}""")]
    [InlineData("PUT", "/api/file?path=store://main/a.json", """{"own":1}""")]
    public async Task Call_WithoutItsOptionalFieldsOrWithJsonOfItsOwn_IsPassedOn(string method, string path, string body) =>
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await SendAsync(method, path, JsonNode.Parse(body)!)).Status);

    [Theory]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","ttl":1}""", "field 'ttl'. This call takes the fields value, timeToLiveSeconds")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","ttl":null}""", "field 'ttl'")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","level":"Strong"}""", "field 'level'")]
    [InlineData("PUT", "/api/registers/x", """{"value":"1","my größe":1}""", "field 'my größe'")]
    [InlineData("PUT", "/api/registers/x?ttl=1", """{"value":"1"}""", "parameter 'ttl'. This call takes the query parameters level.")]
    [InlineData("PUT", "/api/registers/x?name=y", """{"value":"1"}""", "parameter 'name'")]
    [InlineData("POST", "/api/sql", """{"query":"SELECT 1","maxRwos":1}""", "field 'maxRwos'")]
    [InlineData("POST", "/api/models/x/predict-file", """{"output":"/a.csv","options":{"seperator":";"}}""", "field 'options.seperator'")]
    [InlineData("POST", "/api/locks/x/acquire?semaphore=true", "{}", "parameter 'semaphore'. This call takes no query parameters.")]
    [InlineData("POST", "/api/streams/x/rewind", """{"to":"2026-01-01"}""", "field 'to'. This call takes no body, and the query")]
    [InlineData("DELETE", "/api/registers/x", """{"ifVersion":"1"}""", "field 'ifVersion'")]
    [InlineData("GET", "/api/file?pth=/a", "{}", "parameter 'pth'")]
    public async Task Call_WithAnUnknownName_IsRefusedWithThatName(string method, string path, string body, string expected)
    {
        var (status, detail) = await SendAsync(method, path, JsonNode.Parse(body)!);

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains($"has the unknown {expected}", detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("iso-8859-1", """{"value":"Köln"}""", HttpStatusCode.ServiceUnavailable)]
    [InlineData("iso-8859-1", """{"value":"Köln","ttl":1}""", HttpStatusCode.BadRequest)]
    [InlineData("utf-8", """{"value":"Köln"}""", HttpStatusCode.BadRequest)]
    [InlineData("utf-8", """{"value":"1","grüße":1}""", HttpStatusCode.BadRequest)]
    public async Task Body_InLatin1_IsReadByItsCharset(string charset, string body, HttpStatusCode status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/api/registers/x");
        request.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(body));
        request.Content.Headers.ContentType = new("application/json", charset);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", LoneDashboard.Token);

        using var answer = await dashboard.Http.SendAsync(request, Cancel);

        Assert.Equal(status, answer.StatusCode);
    }

    [Fact]
    public async Task EveryCall_WithAllItsParametersAndAnUnknownOne_IsRefusedForThatOne()
    {
        using var described = await dashboard.GetAsync("/openapi/v1.json", LoneDashboard.Token);
        var document = (await described.Content.ReadFromJsonAsync<JsonNode>(Cancel))!;
        foreach (var (path, methods) in document["paths"]!.AsObject())
        {
            foreach (var (method, call) in methods!.AsObject())
            {
                var query = (call!["parameters"]?.AsArray() ?? []).Where(parameter => (string?)parameter!["in"] == "query")
                    .Select(parameter => $"{parameter!["name"]}=1&");
                var url = $"{Placeholder().Replace(path, "x")}?{string.Concat(query)}unrelated=1";
                var (status, detail) = await SendAsync(method, url, body: null);

                Assert.Equal(
                    (method, path, HttpStatusCode.BadRequest, "The query has the unknown parameter 'unrelated'"),
                    (method, path, status, detail?.Split('.')[0]));
            }
        }
    }

    private static JsonNode ValueFor(JsonNode schema) => schema["type"]!.ToJsonString() switch
    {
        var type when type.Contains("array", StringComparison.Ordinal) => new JsonArray("/x"),
        var type when type.Contains("integer", StringComparison.Ordinal) => 1,
        _ => "x",
    };

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();

    private async Task<(HttpStatusCode Status, string? Detail)> SendAsync(string method, string path, JsonNode? body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), path);
        request.Content = body is null ? null : JsonContent.Create(body);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", LoneDashboard.Token);
        using var answer = await dashboard.Http.SendAsync(request, Cancel);
        return (answer.StatusCode, (string?)(await answer.Content.ReadFromJsonAsync<JsonNode>(Cancel))!["detail"]);
    }
}
