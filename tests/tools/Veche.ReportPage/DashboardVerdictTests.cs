namespace Veche.ReportPage;

/// <summary>What the dashboard says in the broken states of docs/runbooks.md.</summary>
public sealed class DashboardVerdictTests(Browser browser) : IClassFixture<Browser>
{
    /// <summary>For each state: the headline, and a text that some element has.</summary>
    private static readonly Dictionary<BrokenState, (string Headline, string Selector, string Text)> Expected = new()
    {
        [BrokenState.Healthy] = ("Healthy", "#facts", "3 of 3 members reachable · 1 more may fail"),
        [BrokenState.MemberDown] = ("m3 is unreachable", "tr:nth-child(3) .health", "unknown: m1 cannot reach it"),
        [BrokenState.MemberCutOff] = ("m3 is unreachable", "#facts", "one more failure stops all writes"),
        [BrokenState.NoMajority] = ("No quorum: m1", "tr:nth-child(2) .health", "unknown: m1 cannot reach it"),
        [BrokenState.OnlyLearnerLeft] = ("No quorum: m4", "#facts", "1 of 4 members reachable"),
        [BrokenState.AllDown] = ("Unknown: this member is unreachable", "#trouble", "Other members: m2 m3"),
        [BrokenState.DiskFull] = ("m3 is not healthy", "tr:nth-child(3) .health", "its disk is full"),
        [BrokenState.WritesStuck] = ("m1 leads, but writes are stalled", "#notices", "has committed nothing"),
        [BrokenState.QuotaUsedUp] = ("The quota is used up", "#notices", "veche alarm disarm"),
        [BrokenState.DataWasDamaged] = ("Serving, with", "#notices", "m3: damaged data was found and repaired"),
        [BrokenState.ArchiveFailing] = ("Serving, with", "#notices", "m1 cannot write it: the storage is unreachable"),
        [BrokenState.ArchiveGap] = ("Serving, with", "#notices", "may have a gap"),
        [BrokenState.CertificateExpiresSoon] = ("Serving, with", "#notices", "expires"),
        [BrokenState.PeerCertificateExpired] = ("m1, m2, and m3 are not healthy", "#members .health", "expired"),
        [BrokenState.ClientCertificateExpired] = ("m1, m2, and m3 are not healthy", "#members .health", "expired"),
    };

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Every_broken_state_is_named_and_none_is_called_healthy(bool tls, bool users)
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls, users);
        foreach (BrokenState state in Enum.GetValues<BrokenState>().Where(state => tls || !BrokenCluster.NeedsTls(state)))
        {
            // The page is opened, and the user logs in, when the cluster is broken already. Only a member that runs can serve it.
            await cluster.BreakAsync(state == BrokenState.AllDown ? BrokenState.Healthy : state);
            await using (OpenReport page = await OpenAsync(cluster.Endpoint, users))
            {
                if (state == BrokenState.AllDown)
                {
                    await cluster.BreakAsync(state);
                }

                (string headline, string selector, string text) = Expected[state];
                await page.UntilText("#condition", headline);
                await page.UntilText(selector, text);
                Assert.Equal(state == BrokenState.Healthy ? 1 : 0, await page.Count("#condition[data-state=good]"));
                await page.Screenshot($"dashboard-{state}");
                if (state is BrokenState.NoMajority or BrokenState.OnlyLearnerLeft or BrokenState.AllDown)
                {
                    Assert.Equal(0, await page.Count("#members .health[data-state=good]"));
                }

                if (state == BrokenState.ArchiveFailing)
                {
                    await page.UntilText("#archive p:not([data-state=good])", "cannot write it");
                }

                if (state == BrokenState.CertificateExpiresSoon)
                {
                    await page.UntilText("#members small", "certificate expiry: 20");
                    await page.UntilText("#members .health[data-state=warn]", "warning");
                }

                if (state is BrokenState.NoMajority or BrokenState.OnlyLearnerLeft)
                {
                    await page.UntilText("#trouble", "its keys may be out of date");
                    await page.Click("nav a[href='#keys']");
                    await page.UntilText("#tree .row", BrokenCluster.Key);
                    Assert.False(await page.Shows("#new-key"));
                    Assert.False(users && (await page.Shows("nav a[href='#load']") || await page.Shows("nav a[href='#space']")));
                }
            }

            if (state == BrokenState.MemberCutOff)
            {
                await using OpenReport inside = await OpenAsync(cluster.EndpointOf(2), users);
                await inside.UntilText("#condition", "No quorum: m3");
                Assert.Equal(1, await inside.Count($"#trouble a[href='{cluster.EndpointOf(0)}/ui/']"));
            }

            await cluster.RepairAsync();
        }
    }

    [Fact]
    public async Task A_member_that_stops_answering_turns_the_page_grey_until_it_answers_again()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: false, users: false);
        await using OpenReport page = await OpenAsync(cluster.Endpoint, users: false);
        await page.UntilText("#condition", "Healthy");

        // No handler continues the requests, so they hang as if their packets were dropped.
        await page.Page.Client.SendAsync("Fetch.enable");
        await page.UntilText("#condition", "Unknown: this member did not answer within 5 s");
        Assert.Equal(["unknown", "unknown", "unknown"], await page.Texts("#members .health"));
        Assert.Equal(0, await page.Count("[data-state=good]"));
        Assert.StartsWith("Unknown", await page.Page.GetTitleAsync(), StringComparison.Ordinal);
        Assert.Equal("grayscale(1)", await page.Page.EvaluateExpressionAsync<string>("getComputedStyle(document.querySelector('#cluster')).filter"));
        Assert.Equal(1, await page.Count($"#trouble a[href='{cluster.EndpointOf(1)}/ui/']"));

        await page.Page.Client.SendAsync("Fetch.disable");
        await page.UntilText("#condition", "Healthy");
        Assert.False(await page.Shows("#trouble"));
    }

    /// <summary>These take long or much load to produce, so the test changes a healthy cluster's overview.</summary>
    [Fact]
    public async Task States_that_the_page_works_out_from_measurements_are_named()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: false, users: false);
        await using OpenReport page = await OpenAsync(cluster.Endpoint, users: false);
        await page.UntilText("#condition", "Healthy");
        (string Change, string Text)[] table =
        [
            ("leader.now.committed = '20000'", "entries behind the leader"),
            ("other.samples = [1, 2, 3].map(i => ({ at_ms: reply.now_ms - 9 + i, elections: 1 }))", "3 elections in the last hour"),
            ("other.samples = [{ at_ms: reply.now_ms, write_p99_us: 2e6 }]", "writes are slow: p99 is 2 s"),
            ("other.now.warnings = ['it is overloaded']", "it is overloaded"),
            ("other.now.trouble = 'its disk is stalled'", "is not healthy"),
            ("reply.cluster.self = other.id; reply.cluster.condition = other.now.trouble = 'this member has seen no commit'", "is not healthy"),
            ("other.now.trouble = third.now.trouble = 'its disk is stalled'; reply.may_fail = -1", "bad,"),
            ("delete other.now; other.silence = 'no measurements'", "reports no measurements"),
            ("reply.alarms = [{ member: other.id, kind: 'CORRUPT' }]", "Data differs"),
            ("other.now.archive.missing_timelines = 1", "do not share one archive"),
            ("reply.members.forEach(({ now }) => { now.archive = { through: 1, at_ms: reply.now_ms - 6e5 }; })", "would be lost with the cluster"),
            ("reply.cluster.members.find(view => view.id === third.id).is_witness = true; delete other.now; other.is_unreachable = true", "on one disk only"),
        ];
        foreach ((string change, string text) in table)
        {
            string verdict = await page.Page.EvaluateFunctionAsync<string>($$"""
                async () => {
                  const [{ call }, { ClusterHistory }, health] = await Promise.all(["calls", "history", "health"].map(name => import(`/ui/${name}.js`)));
                  const reply = await call("veche/members/overview");
                  const leader = reply.members.find(member => member.id === reply.cluster.leader);
                  const [other, third] = reply.members.filter(member => member !== leader);
                  {{change}};
                  const history = new ClusterHistory();
                  history.take(reply);
                  return [health.headline(history), ...health.noticesOf(history)].join(" | ");
                }
                """);
            Assert.Contains(text, verdict, StringComparison.Ordinal);
            Assert.DoesNotContain("good", verdict, StringComparison.Ordinal);
        }
    }

    private async Task<OpenReport> OpenAsync(string endpoint, bool users)
    {
        OpenReport page = await browser.Open(new Uri($"{endpoint}/ui/"), 1280, 800);
        if (users)
        {
            await page.LogIn("root", BrokenCluster.RootPassword);
            await page.Until("() => !document.querySelector('dialog')");
        }

        return page;
    }
}
