jobs:
  invoices: # on one of the voters
    schedule: "0 6 * * mon-fri"
    command: echo sending invoices
  sitemap: # on one of the workers
    schedule: "@hourly"
    command: echo writing the sitemap
    nodes: [worker]
