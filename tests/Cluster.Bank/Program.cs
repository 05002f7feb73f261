// A silo like the node, with accounts, notice boards and a saga.
using Cluster.Bank;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.AddServiceDefaults();
builder.UseOrleans(silo => silo.AddCluster().AddOutboxHandler<Notice, NoticeBoard>().AddSaga<EmptySaga>());
await using var app = builder.Build();
app.MapDefaultEndpoints();
await app.RunAsync();
